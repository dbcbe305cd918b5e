# A model wrote this function with switches, from examples/subjects.txt:185.
SUMMARY = (
    "Annotates a van's `route`, a text of words separated by whitespace, word by word. `bikes` gives each "
    "station's bikes at the start, and a word that names a station is a visit. The van holds at most "
    '`capacity` bikes. At a station above `target` the van normally loads the surplus, as far as it has room. '
    'At a station below `target` it normally unloads what is missing, as far as it has bikes. A visit that '
    "moves bikes is written as the name, a sign ('+' or '-') and the number moved. Words that are no station "
    'are copied. Returns the written words joined by single spaces.'
)
RULES = {
    'DEPOT': "At a word that is no station, the van's load becomes half of `capacity`, rounded down.",
    'RATION': (
        'If the word after a visit is another station that currently has fewer bikes than `target` as given, '
        'the van unloads at most half its load, rounded up, at this visit.'
    ),
    'NO_SINGLES': (
        "At a station's first visit, nothing is moved if the move would be exactly 1 bike after all other "
        'limits.'
    ),
    'RIDERS': (
        'After a visit that unloads bikes, 1 bike moves from the visited station to the most recent station '
        'at which the van loaded, if there is one and it is another station. This move is not written.'
    ),
    'BORROW': (
        'If the word after a visit is a station that currently has no bikes, even the same station, the '
        "visited station's target is 1 lower for this visit, but not below 0."
    ),
    'TIRED': (
        'A visit moves at most 2 bikes if the word directly before it was a visit that loaded or unloaded '
        'bikes.'
    ),
}
CHOICES = {
    'VAN_SIGN': (
        "On: Loading is written with '+' and unloading with '-'. Off: Loading is written with '-' and "
        "unloading with '+'."
    ),
    'START_FULL': 'On: The van starts with `capacity` bikes. Off: The van starts empty.',
    'IGNORE_CASE': (
        'On: `route` is put in lower case at the very start. Off: The words of `route` are matched and '
        'written in their own case.'
    ),
    'DROP_IDLE': (
        'On: A visit that moves no bikes is left out of the result. Off: A visit that moves no bikes is '
        'written as its name.'
    ),
}

def annotate_van_route(route: str, bikes: dict[str, int], target: int, capacity: int) -> str:
    words = route.lower().split() if IGNORE_CASE else route.split()
    stock = dict(bikes)
    load = capacity if START_FULL else 0
    written = []
    if RIDERS:
        source = None
    if TIRED:
        worked_at = None
    for i, word in enumerate(words):
        if word not in stock:
            if DEPOT:
                load = capacity // 2
            written.append(word)
            continue
        wanted = target
        if BORROW:
            if i + 1 < len(words) and stock.get(words[i + 1]) == 0:
                wanted = max(0, wanted - 1)
        moved = max(-load, min(capacity - load, stock[word] - wanted))
        if RATION:
            if i + 1 < len(words) and words[i + 1] != word and stock.get(words[i + 1], target) < target:
                moved = max(moved, -((load + 1) // 2))
        if TIRED:
            if worked_at == i - 1:
                moved = max(-2, min(2, moved))
        if NO_SINGLES:
            if abs(moved) == 1 and word not in words[:i]:
                moved = 0
        stock[word] -= moved
        load += moved
        if RIDERS:
            if moved > 0:
                source = word
            elif moved < 0 and source not in (None, word):
                stock[word] -= 1
                stock[source] += 1
        if TIRED:
            if moved:
                worked_at = i
        if moved:
            written.append(f"{word}{moved if VAN_SIGN else -moved:+d}")
        elif not DROP_IDLE:
            written.append(word)
    return " ".join(written)


# The generator of its calls.
INPUTS = (
    '`route` is a non-empty text of words in any case separated by single spaces, not all of which need be in '
    '`bikes`, `bikes` is a non-empty dict from lower-case words to whole numbers of at least 0, `target` is a '
    'whole number of at least 0, and `capacity` is one of at least 1.'
)


def generate(rng, size):
    target = rng.randint(3, 5)
    stations = rng.sample(["park", "pier", "mall", "zoo", "dock", "hill", "gate"], min(7, 3 + size // 4))
    low, high = [0, 0, 1, target - 1], [target + 1, target + 3, target + 5]
    bikes = {station: rng.choice(low if i % 2 else high) for i, station in enumerate(stations)}
    words = [rng.choice(stations * 2 + ["depot"]) for _ in range(size)]
    words = [word.capitalize() if rng.random() < 0.07 else word for word in words]
    return dict(route=" ".join(words), bikes=bikes, target=target, capacity=rng.randint(4, 6))


def generate_wide(rng, size):
    pool = "museum harbour library station market campus stadium bridge cathedral airport square beach".split()
    stations = rng.sample(pool, rng.randint(1 + size // 6, min(12, 3 + size // 2)))
    target = rng.choice([0, 1, 2, 4, 6, 8, 10, 15, 25])
    capacity = rng.randint(1 + target // 2, 2 * target + 4)
    bikes = {}
    for station in stations:
        low = [0, 0, max(0, target - 1), rng.randint(0, target)]
        bikes[station] = rng.choice(low + [target + 1] + [target + rng.randint(1, capacity + 3)] * 3)
    words = [rng.choice(stations * 3 + [rng.choice(["garage", "lunch", "workshop"])]) for _ in range(size)]
    words = [rng.choice([word] * 16 + [word.title(), word.upper()]) for word in words]
    return dict(route=" ".join(words), bikes=bikes, target=target, capacity=capacity)
