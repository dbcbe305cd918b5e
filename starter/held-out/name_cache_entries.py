# A model wrote this function with switches, from examples/subjects.txt:153.
SUMMARY = (
    'Gives short file names to cache `requests` (key, size), in order. A key that is in the cache is a '
    'hit: its entry keeps its name, and normally its size and age. For any other key, entries are '
    'evicted, normally oldest first, until the new entry fits `capacity` or the cache is empty. The new '
    'entry is then stored as the newest. Its name is normally the first `width` characters of the key, '
    'with the lowest number appended that makes it free if that name is taken. The names of cached '
    'entries are taken. Returns the name for each request.'
)
RULES = {
    'TOUCH': 'A hit makes its entry the newest.',
    'LENGTHEN': (
        "If the name made of a key's first `width` characters is taken, one more character of the key is "
        'used, if it has one. A number is appended to the result only if that is taken too.'
    ),
    'QUARANTINE': (
        'The name of the most recently evicted entry counts as taken until another entry is evicted.'
    ),
    'SECOND_CHANCE': (
        'An entry that is to be evicted is spared and becomes the newest if it has had a hit since it was '
        'stored or last spared. Evicting goes on afterwards and may reach that entry again.'
    ),
    'REMEMBER': (
        'A key that is stored again after an eviction gets the name that it most recently had, if that is '
        'not taken. This overrides any other naming.'
    ),
    'RESIZE': 'A hit sets its entry\'s size to the requested size, without any eviction.',
}
CHOICES = {
    'EXACT_FIT': (
        'On: A new entry fits if the total size with it would be at most `capacity`. Off: A new entry '
        'fits only if the total size with it would be below `capacity`.'
    ),
    'FROM_TWO': (
        'On: The numbers appended to taken names start at 2. Off: The numbers appended to taken names '
        'start at 1.'
    ),
    'NAME_FIRST': (
        'On: A new entry is named before the evictions that it causes. Off: A new entry is named after the '
        'evictions that it causes.'
    ),
    'FOLD_CASE': (
        'On: Keys are put in lower case before anything else. Off: Keys are used as given, and case '
        'matters.'
    ),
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
INPUTS = (
    '`requests` is a non-empty list of (key, size), where a key is a non-empty text of letters in any '
    'case and digits and may repeat; sizes, `capacity` and `width` are whole numbers of at least 1, a '
    "size may exceed `capacity`, and `width` may exceed a key's length."
)


def generate(rng, size):
    groups = [["user", "users", "usage", "used", "usb"], ["page", "pages", "path", "pager", "pack"],
              ["cart", "card", "cards", "cat", "care"]]
    group, other = rng.sample(groups, 2)
    keys = group + other[:1]
    requests = []
    for _ in range(size):
        key = rng.choice(requests[-3:])[0].lower() if requests and rng.random() < 0.3 else rng.choice(keys)
        requests.append((key.capitalize() if rng.random() < 0.06 else key, rng.randint(1, 4)))
    return dict(requests=requests, capacity=rng.randint(6, 9), width=2)


def generate_wide(rng, size):
    groups = ["profile profiles profiler product products project", "image image1 image2 image12 images imagemap",
              "settings setting settings2 setup session sessions", "report reports reporter report2024 reply repo",
              "thumbnail thumbnails thumbnail64 thumbnail128 thumb theme", "log log1 log2 login logo logout"]
    keys = [key for group in rng.sample(groups, rng.choice([1, 1, 2])) for key in group.split()]
    top = rng.choice([2, 4, 8, 20, 64, 500])
    unit = rng.choice([1, max(1, top // 4)])
    requests = []
    for _ in range(size):
        key = rng.choice(requests[-3:])[0].lower() if requests and rng.random() < 0.3 else rng.choice(keys)
        requests.append((rng.choice([key] * 16 + [key.capitalize(), key.upper()]), unit * rng.randint(1, top // unit)))
    capacity = top * rng.choice([1, 3, 4, 4, 5, 6, 8]) // 2
    return dict(requests=requests, capacity=capacity, width=rng.choice([1, 1, 2, 3, 3, 4, 5, 6, 8]))
