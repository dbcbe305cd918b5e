# A model wrote this function with switches, from examples/intervals.py:1#20.
SUMMARY = (
    'Labels `values` one by one with the names of `intervals` (name, start, end). An interval contains '
    'the values from its start up to its end, and has room while it has taken fewer than `capacity` '
    'values. Normally the candidates for a value are the intervals with room that contain it. One '
    'candidate is picked, normally by width, and takes the value. Returns (value, name) for each value in '
    "the order handled, with '' as the name if the value gets none."
)
RULES = {
    'REPEAT': (
        "A value that an interval has taken before gets that interval's name again, before any other rule. "
        'The repeat needs no room, uses none and has no other effect.'
    ),
    'NEAR': (
        'If no interval with room contains a value, its candidates are the intervals with room that contain '
        'the number 1 below or 1 above it.'
    ),
    'STAY': (
        'If the interval that most recently took a value is a candidate for any reason, it is picked. This '
        'comes before any other preference.'
    ),
    'EMPTIEST': (
        'Just before widths are compared, only the candidates that have taken the fewest values remain.'
    ),
    'ADVANCE': (
        'An interval that takes a value above its start moves its start up by 1; its width changes with it.'
    ),
    'STRETCH': (
        'An interval that takes a value that is at least its end minus 1 moves its end up by 1; its width '
        'changes with it.'
    ),
}
CHOICES = {
    'CLOSED': 'On: An interval contains its end. Off: An interval does not contain its end.',
    'NARROWEST': (
        'On: When candidates are compared by width, the narrowest is picked. Off: When candidates are '
        'compared by width, the widest is picked.'
    ),
    'FIRST': (
        'On: A tie between equally wide candidates goes to the first listed. Off: A tie between equally wide '
        'candidates goes to the last listed.'
    ),
    'RISING': (
        'On: Values are handled and returned in rising order. Off: Values are handled and returned in input '
        'order.'
    ),
}

def label_values_by_interval(values: list[int], intervals: list[tuple[str, int, int]], capacity: int) -> list[tuple[int, str]]:
    bounds = {name: [start, end] for name, start, end in intervals}
    taken = dict.fromkeys(bounds, 0)
    labels = []
    if REPEAT:
        known = {}
    if STAY:
        previous = None
    for value in (sorted(values) if RISING else values):
        if REPEAT:
            if value in known:
                labels.append((value, known[value]))
                continue
        spans = {name: range(start, end + 1 if CLOSED else end) for name, (start, end) in bounds.items() if taken[name] < capacity}
        options = [name for name in spans if value in spans[name]]
        if NEAR:
            options = options or [name for name in spans if value - 1 in spans[name] or value + 1 in spans[name]]
        if not options:
            labels.append((value, ""))
            continue
        if STAY:
            if previous in options:
                options = [previous]
        if EMPTIEST:
            fewest = min(taken[name] for name in options)
            options = [name for name in options if taken[name] == fewest]
        chosen = min(options if FIRST else options[::-1], key=lambda name: len(spans[name]) if NARROWEST else -len(spans[name]))
        taken[chosen] += 1
        labels.append((value, chosen))
        if ADVANCE:
            if value > bounds[chosen][0]:
                bounds[chosen][0] += 1
        if STRETCH:
            if value >= bounds[chosen][1] - 1:
                bounds[chosen][1] += 1
        if REPEAT:
            known[value] = chosen
        if STAY:
            previous = chosen
    return labels


# The generator of its calls.
INPUTS = (
    '`values` is a non-empty list of whole numbers that may repeat or be 0 or negative, `intervals` is a '
    'non-empty list of (name, start, end) with distinct lower-case words as names and whole numbers of '
    'any sign, the start below the end, and `capacity` is a whole number of at least 1.'
)


def generate(rng, size):
    intervals = []
    for name in rng.sample(["red", "blue", "gold", "teal"], rng.randint(3, 4)):
        start = rng.randint(0, 7)
        intervals.append((name, start, start + rng.choice([2, 3, 3, 4, 4, 6])))
    values = [rng.randint(0, 11) for _ in range(size)]
    return dict(values=values, intervals=intervals, capacity=rng.randint(2, 3) + size // 12)


def generate_wide(rng, size):
    pool = ["cold", "mild", "standard", "economy", "peak", "spare", "premium", "basic", "overflow", "main"]
    base = rng.choice([-40, -8, 0, 0, 15, 100, 950])
    scale = rng.choice([1, 1, 2, 4, 10])
    widths = [rng.randint(1, 7 * scale) for _ in range(3)]
    intervals = []
    for name in rng.sample(pool, rng.randint(1, 7)):
        start = base + rng.randint(0, 7 * scale)
        intervals.append((name, start, start + rng.choice(widths)))
    values = []
    for _ in range(size):
        _, start, end = rng.choice(intervals)
        inside = rng.randint(start, end)
        around = rng.randint(start - 5, end + 5)
        values.append(rng.choice([inside, inside, inside, around, start - 1, start, end, end + 1]))
    capacity = rng.randint(1, max(3, size // len(intervals) + 2))
    return dict(values=values, intervals=intervals, capacity=capacity)
