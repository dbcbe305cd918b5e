# A model wrote this function with switches, from examples/subjects.txt:156.
SUMMARY = (
    'Decides `requests` (client, port), in order, by firewall `ranges` (low, high, allow). A range covers the '
    'ports from low up to high, and normally covers nothing if low is greater than high. Normally all ranges '
    'that cover the port are considered. One of them is the deciding range, and its allow says whether the '
    'request is allowed or refused, unless a rule overrides it. A port that no range covers normally gets the '
    'default decision. Returns (client, port, allowed) for each request.'
)
RULES = {
    'SWAP': 'At the very start, a range whose low is greater than its high has the two swapped.',
    'PINNED': (
        'A range with equal low and high always covers this one port. If a port is covered by any range with '
        'equal low and high, only ranges with equal low and high are considered for it.'
    ),
    'RELATED': (
        "A request is allowed, whatever the ranges or the default say, if the same client's previous request "
        'was allowed and was for the port 1 lower.'
    ),
    'IN_USE': (
        'A request that would be allowed, for whatever reason, is refused if the latest allowed request so '
        'far, by any client, was for the same port and by another client.'
    ),
    'PENALTY': (
        "A request is refused, whatever else applies, if its client's two previous requests were both "
        "refused. This forced refusal is not counted, and the client's count of refusals starts again from 0."
    ),
    'WEAR': (
        'A range whose allow is False is removed for good once it has been the deciding range for 2 requests, '
        'whatever their final outcome.'
    ),
}
CHOICES = {
    'INCLUSIVE': 'On: A range covers its high port. Off: A range normally stops just before its high port.',
    'NARROWEST': (
        'On: Of the considered ranges the one with the smallest high minus low decides. Off: Of the '
        'considered ranges the one with the greatest low decides.'
    ),
    'FIRST': (
        'On: A tie between ranges goes to the first listed. Off: A tie between ranges goes to the last '
        'listed.'
    ),
    'DEFAULT_ALLOW': (
        'On: The default decision, for a port that no range covers, is to allow. Off: The default decision, '
        'for a port that no range covers, is to refuse.'
    ),
}

def decide_port_requests(requests: list[tuple[str, int]], ranges: list[tuple[int, int, bool]]) -> list[tuple[str, int, bool]]:
    if SWAP:
        ranges = [(min(low, high), max(low, high), allow) for low, high, allow in ranges]
    decisions = []
    if PENALTY:
        refusals = {}
    if WEAR:
        uses = [0] * len(ranges)
    for client, port in requests:
        covering = [index for index, (low, high, _) in enumerate(ranges) if (low <= port <= high if INCLUSIVE else low <= port < high)]
        if WEAR:
            covering = [index for index in covering if uses[index] < 2]
        if PINNED:
            pinned = [index for index, (low, high, _) in enumerate(ranges) if low == port == high]
            if WEAR:
                pinned = [index for index in pinned if uses[index] < 2]
            covering = pinned or covering
        allowed = True if DEFAULT_ALLOW else False
        if covering:
            chosen = min(covering, key=lambda index: (ranges[index][1] - ranges[index][0] if NARROWEST else -ranges[index][0], index if FIRST else -index))
            allowed = ranges[chosen][2]
            if WEAR:
                if not allowed:
                    uses[chosen] += 1
        if RELATED:
            if [entry[1:] for entry in decisions if entry[0] == client][-1:] == [(port - 1, True)]:
                allowed = True
        if IN_USE:
            granted = [entry for entry in decisions if entry[2]]
            if granted and granted[-1][1] == port and granted[-1][0] != client:
                allowed = False
        if PENALTY:
            if refusals.get(client, 0) >= 2:
                allowed, refusals[client] = False, 0
            else:
                refusals[client] = 0 if allowed else refusals.get(client, 0) + 1
        decisions.append((client, port, allowed))
    return decisions


# The generator of its calls.
INPUTS = (
    '`requests` is a non-empty list of pairs of a lower-case word and a port, and `ranges` is a possibly '
    'empty list of triples of two ports, equal or in either order, and a bool, where a port is a whole number '
    'from 1 to 65535.'
)


def generate(rng, size):
    base = rng.choice([20, 80, 440])
    ranges = []
    for _ in range(rng.randint(2, 3)):
        low = base + rng.randint(0, 4)
        high = low + rng.choice([0, 1, 2, 3, 4])
        allow = rng.random() < 0.5
        ranges.append((high, low, allow) if rng.random() < 0.2 else (low, high, allow))
        if rng.random() < 0.5:
            ranges.append((low, high + rng.choice([0, 0, 1]), not allow))
    rng.shuffle(ranges)
    requests = []
    for _ in range(size):
        port = requests[-1][1] + rng.randint(0, 1) if requests and rng.random() < 0.4 else base + rng.randint(0, 6)
        requests.append((rng.choice(["web", "db"]), port))
    return dict(requests=requests, ranges=ranges)


def generate_wide(rng, size):
    pool = "laptop printer backup gateway mail camera scanner monitoring proxy".split()
    clients = rng.sample(pool, rng.randint(1, 5))
    base = rng.choice([1, 1, 53, 1024, 3000, 5432, 8080, 49152, 64000])
    unit = rng.choice([1, 1, 5, 10, 100])
    ranges = []
    for _ in range(rng.choice([0, 1, 2, 3, 3, 4, 5, 6, 8])):
        low = base + unit * rng.randint(0, 6)
        high = low + unit * rng.choice([0, 1, 2, 3, 5, 8])
        allow = rng.random() < 0.5
        ranges.append((high, low, allow) if rng.random() < 0.2 else (low, high, allow))
        if rng.random() < 0.35:
            ranges.append((low, high + rng.choice([0, 0, unit]), not allow))
    rng.shuffle(ranges)
    edges = [port for low, high, _ in ranges for port in (low, high)] or [base]
    requests = []
    for _ in range(size):
        port = rng.choice([rng.choice(edges), base + rng.randint(0, 12 * unit)])
        if requests and rng.random() < 0.4:
            port = requests[-1][1] + rng.randint(0, 1)
        requests.append((rng.choice(clients + clients[:1]), port))
    return dict(requests=requests, ranges=ranges)
