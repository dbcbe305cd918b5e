# A model wrote this function with switches, from examples/subjects.txt:185.
SUMMARY = (
    "Annotates a van's route, a text of station names separated by whitespace, word by word. bikes "
    "gives each station's bikes, and the van starts empty. At a station above target the van loads the "
    'surplus as far as capacity allows, and at one below target it unloads what is missing as far as it '
    "has bikes. A visit is written as the name followed by '+' or '-' and the number moved, or as the "
    'name alone if none moved. Other words are copied. Returns the words joined by single spaces.'
)
RULES = {
    'DEPOT': 'At a word that is no station, the van\'s load becomes half its capacity, rounded down.',
    'RATION': (
        'If the next word is another station that is currently below the plain target, the van unloads at '
        'most half its load, rounded up.'
    ),
    'NO_SINGLES': (
        "A move of exactly 1 bike, after all other limits, is not made at a station's first visit."
    ),
    'RIDERS': (
        'After a visit that unloads bikes, 1 bike moves from that station to the most recent station at '
        'which the van loaded, if there is one and it is another; this is not written.'
    ),
    'BORROW': (
        'If the next word is a station that currently has no bikes, even this same station, the target at '
        'this visit is 1 lower, not below 0.'
    ),
    'TIRED': (
        'A visit directly after a word at which bikes were loaded or unloaded at a station moves at most 2 '
        'bikes.'
    ),
}
CHOICES = {
    'VAN_SIGN': (
        "On: Loading is written with '+' and unloading with '-'. Off: Loading is written with '-' and "
        "unloading with '+'."
    ),
    'START_FULL': 'On: The van starts full instead. Off: The van starts empty.',
    'IGNORE_CASE': (
        'On: Words are put in lower case at the very start. Off: Words are matched and written as they are.'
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
def generate(rng, size):
    target = rng.randint(3, 5)
    stations = rng.sample(["park", "pier", "mall", "zoo", "dock", "hill", "gate"], min(7, 3 + size // 4))
    bikes = {station: rng.choice([0, 0, 1, target - 1] if i % 2 else [target + 1, target + 3, target + 5]) for i, station in enumerate(stations)}
    words = [rng.choice(stations * 2 + ["depot"]) for _ in range(size)]
    words = [word.capitalize() if rng.random() < 0.07 else word for word in words]
    return dict(route=" ".join(words), bikes=bikes, target=target, capacity=rng.randint(4, 6))
