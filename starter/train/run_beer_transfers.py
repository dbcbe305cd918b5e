# A model wrote this function with switches, from examples/subjects.txt:110.
SUMMARY = (
    'Carries out transfers (source, target, litres) one by one between tanks, given with their '
    'contents, each holding at most capacity. A transfer can move no more than its source has and its '
    'target has room for; one with an unknown tank or the same tank twice is skipped and never listed. '
    'Returns (source, target, litres moved) in the order handled, and the final contents.'
)
RULES = {
    'BACKLOG': (
        'What a transfer asked for, including any amount added to it, and did not move is added to the next '
        'transfer handled with the same source and target.'
    ),
    'SEDIMENT': (
        'The last litre in a source cannot be moved, unless that tank has received beer during the call.'
    ),
    'SHARE': (
        'While a later transfer in the order of handling names the same source, even one that will be '
        "skipped, a transfer can move at most half of the source's whole current contents, rounded up."
    ),
    'SETTLE': (
        'A transfer moves nothing if its source is the target of the most recent transfer that moved '
        'something.'
    ),
    'FOAM': 'A tank that has received beer during the call has 1 litre less room, but not below 0.',
    'HOSE': (
        'A transfer that moves something from a different source than the most recent one that moved '
        'something loses 1 further litre from its source, if any is left; the first one loses nothing.'
    ),
}
CHOICES = {
    'PARTIAL': (
        'On: A transfer that asks for more than can be moved moves what it can. Off: A transfer that asks '
        'for more than can be moved moves nothing.'
    ),
    'SMALL_FIRST': (
        'On: Transfers are handled by rising litres, in list order on ties. Off: Transfers are handled in '
        'list order.'
    ),
    'FROM_END': (
        'On: The list of transfers is reversed before anything else. Off: The list of transfers is not '
        'reversed.'
    ),
    'SHOW_ZERO': (
        'On: Transfers that move nothing are listed with 0. Off: Transfers that move nothing are not '
        'listed.'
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
def generate(rng, size):
    capacity = rng.randint(7, 10)
    names = ["A", "B", "C", "D"][:rng.choice([3, 3, 4])]
    tanks = {name: rng.randint(1, capacity - 2) for name in names}
    transfers = [(*rng.sample(names, 2), rng.choice([1, 1, 2, 2, 3, 4, 5])) for _ in range(size)]
    return dict(transfers=transfers, tanks=tanks, capacity=capacity)
