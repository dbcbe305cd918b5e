# A model wrote this function with switches, from examples/intervals.py:1#20.
SUMMARY = (
    'Labels values, in order, with the name of one of the intervals (name, start, end) that contain '
    'them; the names are distinct. An interval contains the values from its start up to its end, and '
    'can take a value while it has taken fewer than capacity. Returns (value, name) for each value, '
    "with '' if no interval takes it."
)
RULES = {
    'REPEAT': (
        'A value that an interval has taken before gets that name again, uses no capacity and has no other '
        'effect.'
    ),
    'NEAR': (
        'A value that no interval can take considers the intervals with capacity left that contain the '
        'value 1 below or 1 above it.'
    ),
    'STAY': (
        'If the interval that most recently took a value is considered, also by nearness, it takes this one '
        'too; this comes before any other preference.'
    ),
    'EMPTIEST': (
        'Just before the pick, only the considered intervals that have taken the fewest values remain.'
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
        'On: The narrowest considered interval is picked. Off: The widest considered interval is picked.'
    ),
    'FIRST': (
        'On: Of equally wide intervals the first listed is picked. Off: Of equally wide intervals the last '
        'listed is picked.'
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
def generate(rng, size):
    intervals = []
    for name in "abcd"[:rng.randint(3, 4)]:
        start = rng.randint(0, 7)
        intervals.append((name, start, start + rng.choice([2, 3, 3, 4, 4, 6])))
    return dict(values=[rng.randint(0, 11) for _ in range(size)], intervals=intervals, capacity=rng.randint(2, 3) + size // 12)
