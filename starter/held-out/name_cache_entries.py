# A model wrote this function with switches, from examples/subjects.txt:153.
SUMMARY = (
    'Gives short file names to cache requests (key, size), in order. A key that is in the cache is a '
    'hit and keeps its name and size. Otherwise the oldest entries are evicted until the new one fits '
    'capacity or the cache is empty, and it is stored as the newest under its first width characters, '
    'with the lowest free number appended if that name is taken by a cached entry. Returns the name for '
    'each request.'
)
RULES = {
    'TOUCH': 'A hit makes its entry the newest.',
    'LENGTHEN': (
        'If the short name is taken, one more character of the key is used, if it has one, and a number is '
        'appended to that only if it is taken too.'
    ),
    'QUARANTINE': (
        'The name of the most recently evicted entry counts as taken until another entry is evicted.'
    ),
    'SECOND_CHANCE': (
        'An entry that has had a hit since it was stored or last spared is spared when it is to be evicted '
        'and becomes the newest instead; evicting then goes on and may reach it again.'
    ),
    'REMEMBER': (
        'A key that is stored again gets the name that it most recently had, before any other naming, if '
        'that is not taken.'
    ),
    'RESIZE': 'A hit sets its entry\'s size to the requested size, without any eviction.',
}
CHOICES = {
    'EXACT_FIT': (
        'On: An entry fits if the total size would be at most capacity. Off: An entry fits only if the '
        'total size would be below capacity.'
    ),
    'FROM_TWO': 'On: Numbers start at 2. Off: Numbers start at 1.',
    'NAME_FIRST': (
        'On: A new entry is named before the evictions that it causes. Off: A new entry is named after the '
        'evictions that it causes.'
    ),
    'FOLD_CASE': 'On: Keys are put in lower case first. Off: Keys are used as given.',
}

def name_cache_entries(requests: list[tuple[str, int]], capacity: int, width: int) -> list[str]:
    cache = {}
    names = []
    if QUARANTINE:
        retired = None
    if SECOND_CHANCE:
        hit = set()
    if REMEMBER:
        previous = {}
    for key, size in requests:
        if FOLD_CASE:
            key = key.lower()
        if key in cache:
            if RESIZE:
                cache[key] = (cache[key][0], size)
            if TOUCH:
                cache[key] = cache.pop(key)
            if SECOND_CHANCE:
                hit.add(key)
            names.append(cache[key][0])
            continue
        if NAME_FIRST:
            taken = {name for name, _ in cache.values()}
            if QUARANTINE:
                taken.add(retired)
        while cache and sum(held for _, held in cache.values()) + size > (capacity if EXACT_FIT else capacity - 1):
            oldest = next(iter(cache))
            if SECOND_CHANCE:
                if oldest in hit:
                    hit.remove(oldest)
                    cache[oldest] = cache.pop(oldest)
                    continue
            if QUARANTINE:
                retired = cache[oldest][0]
            del cache[oldest]
        if not NAME_FIRST:
            taken = {name for name, _ in cache.values()}
            if QUARANTINE:
                taken.add(retired)
        stem = key[:width]
        if LENGTHEN:
            if stem in taken:
                stem = key[:width + 1]
        name = stem
        number = 2 if FROM_TWO else 1
        while name in taken:
            name = f"{stem}{number}"
            number += 1
        if REMEMBER:
            if key in previous and previous[key] not in taken:
                name = previous[key]
            previous[key] = name
        cache[key] = (name, size)
        names.append(name)
    return names


# The generator of its calls.
def generate(rng, size):
    groups = [["user", "users", "usage", "used", "usb"], ["page", "pages", "path", "pager", "pack"], ["cart", "card", "cards", "cat", "care"]]
    group, other = rng.sample(groups, 2)
    keys = group + other[:1]
    requests = []
    for _ in range(size):
        key = rng.choice(requests[-3:])[0].lower() if requests and rng.random() < 0.3 else rng.choice(keys)
        requests.append((key.capitalize() if rng.random() < 0.06 else key, rng.randint(1, 4)))
    return dict(requests=requests, capacity=rng.randint(6, 9), width=2)
