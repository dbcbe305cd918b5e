# A model wrote this function with switches, from examples/intervals.py:1#1.
SUMMARY = (
    'Decides requests for maintenance windows (start, end), one by one. A request is merged with all '
    "existing windows that it meets, and accepted if it has a positive length and the merged window's "
    'length is allowed by max_length; a refused one changes nothing. Returns the indexes of the '
    'accepted requests in the order handled, and the final windows sorted by start.'
)
RULES = {
    'COVERED': 'A request that lies wholly inside an existing window is refused, before any other rule.',
    'TRIM': (
        'If the merged window is too long, its end is cut back to the longest allowed length, provided the '
        'cut window still holds all windows met and some of the request; other rules may still refuse it.'
    ),
    'NO_BRIDGE': 'A request that meets two or more windows is refused.',
    'BREATHER': (
        'A request is refused if a gap of length exactly 1 would lie between its merged window, after any '
        'cut, and a window that it does not meet.'
    ),
    'LENIENT': (
        'The length limit is 2 higher for the request handled directly after one refused for any reason; '
        'this never adds up.'
    ),
    'GROW_ONLY_LATER': (
        "Just after the windows it meets are found, a request's start is raised to the start of the "
        'earliest of them, if that is later; the request is refused if no length is then left.'
    ),
}
CHOICES = {
    'TOUCHING': (
        'On: A request meets windows that it overlaps or touches. Off: A request meets only windows that it '
        'overlaps.'
    ),
    'AT_LIMIT': 'On: A length equal to the limit is allowed. Off: Only a length below the limit is allowed.',
    'BY_START': (
        'On: Requests are handled by rising start, in input order on ties. Off: Requests are handled in '
        'input order.'
    ),
    'INCLUSIVE_END': (
        'On: A request includes its end, so 1 is added to each end at the start and taken off each returned '
        'window. Off: A request stops before its end.'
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
def generate(rng, size):
    starts = [rng.randint(0, 6 + size) for _ in range(size)]
    return dict(requests=[(start, start + rng.choice([1, 1, 2, 2, 3, 4])) for start in starts], max_length=rng.randint(4, 7))
