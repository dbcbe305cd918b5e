# A model wrote this function with switches, from examples/subjects.txt:110.
SUMMARY = (
    "Carries out `transfers` (source, target, litres asked for) one by one. `tanks` gives each tank's "
    'contents, and a tank holds at most `capacity`. A transfer can move no more than its source has and '
    'its target has room for; within these limits it normally moves what it asks for. A transfer with an '
    'unknown tank or the same tank twice is skipped and never listed. Returns a list of (source, target, '
    'litres moved) in the order handled, and the final contents of all tanks.'
)
RULES = {
    'BACKLOG': (
        'The litres that a transfer asks for but does not move are added to what the next transfer handled '
        'with the same source and target asks for. Added litres that are not moved are passed on again.'
    ),
    'SEDIMENT': (
        'The last litre in a source cannot be moved, unless that tank has received beer during the call.'
    ),
    'SHARE': (
        "A transfer can move at most half of its source's whole current contents, rounded up, if a transfer "
        'later in the order of handling names the same source. The later transfer counts even if it will be '
        'skipped.'
    ),
    'SETTLE': (
        'A transfer moves nothing if its source is the target of the most recent transfer that moved '
        'something.'
    ),
    'FOAM': 'A tank that has received beer during the call has 1 litre less room, but not below 0.',
    'HOSE': (
        'After a transfer has moved something, its source loses 1 further litre, if any is left, when the '
        'previous transfer that moved something had a different source. The first transfer that moves '
        'something causes no loss.'
    ),
}
CHOICES = {
    'PARTIAL': (
        'On: A transfer that asks for more than can be moved moves what it can. Off: A transfer that asks for '
        'more than can be moved moves nothing.'
    ),
    'SMALL_FIRST': (
        'On: Before they are handled, the transfers are sorted by rising litres; ties keep their order. Off: '
        'The transfers are not sorted by litres.'
    ),
    'FROM_END': (
        'On: The list of transfers is reversed before anything else. Off: The list of transfers is not '
        'reversed.'
    ),
    'SHOW_ZERO': (
        'On: Transfers that move nothing are listed with 0. Off: Transfers that move nothing are not listed.'
    ),
}

def run_beer_transfers(transfers: list[tuple[str, str, int]], tanks: dict[str, int], capacity: int) -> tuple[list[tuple[str, str, int]], dict[str, int]]:
    levels = dict(tanks)
    if FROM_END:
        transfers = transfers[::-1]
    if SMALL_FIRST:
        transfers = sorted(transfers, key=lambda transfer: transfer[2])
    log = []
    if BACKLOG:
        owed = {}
    if SEDIMENT or FOAM:
        filled = set()
    if SETTLE or HOSE:
        latest = None
    for index, (source, target, litres) in enumerate(transfers):
        if source == target or source not in levels or target not in levels:
            continue
        if BACKLOG:
            litres += owed.get((source, target), 0)
        supply, room = levels[source], capacity - levels[target]
        if SEDIMENT:
            if source not in filled:
                supply -= 1
        if SHARE:
            if any(later[0] == source for later in transfers[index + 1:]):
                supply = min(supply, (levels[source] + 1) // 2)
        if SETTLE:
            if latest and latest[1] == source:
                supply = 0
        if FOAM:
            if target in filled:
                room -= 1
        moved = max(0, min(litres, supply, room))
        if not PARTIAL:
            if moved < litres:
                moved = 0
        if BACKLOG:
            owed[source, target] = litres - moved
        levels[source] -= moved
        levels[target] += moved
        if HOSE:
            if moved and latest and latest[0] != source:
                levels[source] = max(0, levels[source] - 1)
        if SEDIMENT or FOAM:
            if moved:
                filled.add(target)
        if SETTLE or HOSE:
            if moved:
                latest = (source, target)
        log.append((source, target, moved))
    return (log if SHOW_ZERO else [entry for entry in log if entry[2]]), levels


# The generator of its calls.
INPUTS = (
    '`transfers` is a non-empty list of (source, target, whole litres of at least 1), whose two names may '
    'be equal or missing from `tanks`, `tanks` maps 2 or more names to whole numbers from 0 to '
    '`capacity`, all names are lower-case words, and `capacity` is a whole number of at least 1.'
)


def draw(rng, size, names, amounts, unknown):
    transfers = []
    for _ in range(size):
        source, target = rng.sample(names, 2)
        if rng.random() < 0.06:
            source, target = rng.choice([(source, source), (source, unknown), (unknown, target)])
        transfers.append((source, target, rng.choice(amounts)))
    return transfers


def generate(rng, size):
    capacity = rng.randint(7, 10)
    names = ["keg", "vat", "tun", "cask"][:rng.choice([3, 3, 4])]
    tanks = {name: rng.randint(1, capacity - 2) for name in names}
    return dict(transfers=draw(rng, size, names, [1, 1, 2, 2, 3, 4, 5], "pail"), tanks=tanks, capacity=capacity)


def generate_wide(rng, size):
    pool = ["north", "south", "cellar", "bright", "fermenter", "copper", "barrel", "kettle", "conditioner", "spare"]
    unknown, *names = rng.sample(pool, rng.randint(3, 8))
    capacity = rng.choice([rng.randint(1, 6), rng.randint(11, 20), rng.randint(11, 40), rng.randint(40, 500)])
    tanks = {name: rng.choice([0, capacity] + [rng.randint(0, capacity) for _ in range(6)]) for name in names}
    amounts = [rng.randint(1, 1 + capacity // share) for share in (1, 2, 2, 3, 4, 5, 8)]
    return dict(transfers=draw(rng, size, names, amounts, unknown), tanks=tanks, capacity=capacity)
