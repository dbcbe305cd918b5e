# A model wrote this function with switches, from examples/intervals.py:1#1.
SUMMARY = (
    'Decides `requests` for maintenance windows (start, end) one by one, starting with no windows. A '
    "request's merged window spans the request and all existing windows that it meets. Normally the "
    "request is accepted if it has a positive length and the merged window's length is allowed by the "
    'limit, which is normally `max_length`. The merged window of an accepted request replaces the windows '
    'met; a refused request changes no window. Returns the indexes in `requests` (from 0) of the accepted '
    'requests in the order handled, and the final windows sorted by start.'
)
RULES = {
    'COVERED': 'A request that lies wholly inside an existing window is refused, before any other rule.',
    'TRIM': (
        'If a merged window is too long, its end is cut back to the longest allowed length, provided the cut '
        'window still holds all windows met and some of the request. Other rules may still refuse the '
        'request.'
    ),
    'NO_BRIDGE': 'A request that meets two or more windows is refused.',
    'BREATHER': (
        'A request is refused if a gap of length exactly 1 would lie between its merged window and a window '
        'that it does not meet. The merged window is taken as it is after any other rule has changed it.'
    ),
    'LENIENT': (
        'The limit is 2 higher for the request handled directly after one that was refused for any reason. '
        'Several refusals in a row still raise it by only 2.'
    ),
    'GROW_ONLY_LATER': (
        'Just after the windows that a request meets are found, its start is raised to the start of the '
        'earliest of them, if that is later. The request is refused if this leaves it no length.'
    ),
}
CHOICES = {
    'TOUCHING': (
        'On: A request meets windows that it overlaps or touches. Off: A request meets only windows that it '
        'overlaps.'
    ),
    'AT_LIMIT': (
        'On: A merged window whose length equals the limit is allowed. Off: A merged window is allowed only '
        'if its length is below the limit.'
    ),
    'BY_START': (
        'On: Requests are handled by rising start, in input order on ties. Off: Requests are handled in input '
        'order.'
    ),
    'INCLUSIVE_END': (
        "On: A request includes its end: 1 is added to each request's end before anything else, and 1 is "
        'taken off the end of each returned window. Off: A request stops before its end, so its length is its '
        'end minus its start.'
    ),
}

def decide_window_requests(requests: list[tuple[int, int]], max_length: int) -> tuple[list[int], list[tuple[int, int]]]:
    windows = []
    accepted = []
    if LENIENT:
        refused = False
    for index, (start, end) in (sorted(enumerate(requests), key=lambda entry: entry[1][0]) if BY_START else enumerate(requests)):
        if INCLUSIVE_END:
            end += 1
        allowed = start < end
        if COVERED:
            if any(low <= start and end <= high for low, high in windows):
                allowed = False
        met = [(low, high) for low, high in windows if (low <= end and start <= high if TOUCHING else low < end and start < high)]
        others = [window for window in windows if window not in met]
        if GROW_ONLY_LATER:
            if met:
                start = max(start, min(met)[0])
                allowed = allowed and start < end
        first = min([start] + [low for low, _ in met])
        last = max([end] + [high for _, high in met])
        limit = max_length if AT_LIMIT else max_length - 1
        if LENIENT:
            if refused:
                limit += 2
        if TRIM:
            if start < first + limit and all(high <= first + limit for _, high in met):
                last = min(last, first + limit)
        if last - first > limit:
            allowed = False
        if NO_BRIDGE:
            if len(met) >= 2:
                allowed = False
        if BREATHER:
            if any(low - last == 1 or first - high == 1 for low, high in others):
                allowed = False
        if allowed:
            windows = others + [(first, last)]
            accepted.append(index)
        if LENIENT:
            refused = not allowed
    if INCLUSIVE_END:
        windows = [(low, high - 1) for low, high in windows]
    return accepted, sorted(windows)


# The generator of its calls.
INPUTS = (
    '`requests` is a non-empty list of (start, end) pairs of whole numbers of at least 0, in any order '
    'and with repeats, where the end is never below the start but may equal it, and `max_length` is a '
    'whole number of at least 1.'
)


def generate(rng, size):
    requests = []
    while len(requests) < size:
        start = rng.randint(0, 6 + size)
        if rng.random() < 0.2:
            requests += [(start, start + 2), (start + 4, start + 5), (start + 1, start + rng.randint(3, 5))]
        else:
            requests.append((start, start + rng.choice([1, 1, 2, 2, 3, 4])))
    return dict(requests=requests[:size], max_length=rng.randint(4, 8))


def generate_wide(rng, size):
    scale = rng.choice([1, 1, 2, 3, 5, 10, 30])
    base = rng.choice([0, 0, 20, 100, 900])
    max_length = rng.randint(1, 9) * scale
    requests = []
    for _ in range(size):
        start = base + rng.randint(0, (6 + size) * scale)
        length = rng.choice([0, max_length, max_length + 1] + [rng.randint(1, 1 + max_length // 2)] * 9)
        if requests and rng.random() < 0.5:
            low, high = rng.choice(requests)
            start = max(0, rng.choice([low, low - length, low - length - 1, high - 1, high, high + 1, high + 2]))
        requests.append((start, start + length))
    return dict(requests=requests, max_length=max_length)
