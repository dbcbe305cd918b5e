# A model wrote this function with switches, from examples/subjects.txt:156.
SUMMARY = (
    'Decides requests (client, port) in order by firewall ranges (low, high, allow). Of the ranges that '
    'cover the port, one decides whether the request is allowed; a port that no range covers gets the '
    'default. Returns (client, port, allowed) for each request.'
)
RULES = {
    'SWAP': 'A range whose low is greater than its high has the two swapped instead of covering nothing.',
    'PINNED': (
        'If any covering range has equal low and high, only such ranges are considered; such a range always '
        'covers its one port.'
    ),
    'RELATED': (
        "A request is allowed, whatever the ranges say, if its port is 1 above that of the same client's "
        'previous request and that one was allowed.'
    ),
    'IN_USE': (
        'A request that would be allowed, by a range, the default or any other rule, is refused if the '
        'latest allowed request of the whole call was for the same port by another client.'
    ),
    'PENALTY': (
        "A request is refused, whatever else applies, if the client's two previous requests were both "
        "refused; this forced refusal is not counted, and the client's count of refusals starts again from "
        '0.'
    ),
    'WEAR': (
        'A denying range is removed for good once it has been the deciding range for 2 requests, whatever '
        'their final outcome.'
    ),
}
CHOICES = {
    'INCLUSIVE': 'On: A range covers its high port. Off: A range stops before its high port.',
    'NARROWEST': (
        'On: Of the considered ranges the one with the smallest high minus low decides. Off: Of the '
        'considered ranges the one with the greatest low decides.'
    ),
    'FIRST': (
        'On: A tie between ranges goes to the first listed. Off: A tie between ranges goes to the last '
        'listed.'
    ),
    'DEFAULT_ALLOW': 'On: The default is to allow. Off: The default is to refuse.',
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
        requests.append((rng.choice("ab"), port))
    return dict(requests=requests, ranges=ranges)
