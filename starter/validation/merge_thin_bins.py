# A model wrote this function with switches, from examples/subjects.txt:170.
SUMMARY = (
    'Counts `values` into bins of the given `width`, which start at multiples of `width`. Only bins that '
    'hold counted values exist. A bin is normally thin if it holds too few values, judged by `min_count`. '
    'While there is more than one bin and some bin is thin, the bins are scanned from one end, and the first '
    'thin bin is merged with a neighbour. Its neighbours are the bins directly below and above it in the '
    'list, even across a gap, and the merged bin spans both. Returns (low, high, count) for each bin, '
    'rising, with high not included.'
)
RULES = {
    'ECHO': 'A value equal to the one directly before it in `values` is not counted.',
    'TOUCHING': (
        'A thin bin prefers a neighbour that touches it, with no gap between them, to one that does not. '
        'This comes before any other preference.'
    ),
    'FRESH': (
        'A thin bin prefers a neighbour that has never been merged to one that is the result of a merge. '
        'This comes before their counts are compared, but after any other preference.'
    ),
    'SPAN_LIMIT': 'A bin that spans more than twice `width` is never thin.',
    'OUTLIER': (
        'Once, before any merging, the highest bin is dropped if it holds a single counted value and there '
        'is a gap between it and the bin below. A bin that is the only one is not dropped.'
    ),
    'WIDE': 'A bin that spans exactly twice `width` needs 1 more value than usual not to be thin.',
}
CHOICES = {
    'INCLUSIVE': (
        'On: A bin is normally thin if it holds at most `min_count` values. Off: A bin is normally thin if '
        'it holds fewer than `min_count` values.'
    ),
    'UPWARD': 'On: Bins are scanned from lowest to highest. Off: Bins are scanned from highest to lowest.',
    'SMALLER': (
        'On: Unless a rule prefers one of its two neighbours, a thin bin is merged with the one that holds '
        'fewer values. Off: Unless a rule prefers one of its two neighbours, a thin bin is merged with the '
        'one that holds more values.'
    ),
    'LOWER': (
        "On: If a thin bin's two neighbours have equal counts and no rule prefers one, it is merged with the "
        "lower. Off: If a thin bin's two neighbours have equal counts and no rule prefers one, it is merged "
        'with the higher.'
    ),
}

def merge_thin_bins(values: list[int], width: int, min_count: int) -> list[tuple[int, int, int]]:
    if ECHO:
        values = [value for index, value in enumerate(values) if index == 0 or value != values[index - 1]]
    lows = [value - value % width for value in values]
    bins = [(low, low + width, lows.count(low)) for low in sorted(set(lows))]
    if OUTLIER:
        if len(bins) > 1 and bins[-1][2] == 1 and bins[-1][0] > bins[-2][1]:
            bins.pop()
    needed = min_count + 1 if INCLUSIVE else min_count
    while len(bins) > 1:
        thin = [index for index, entry in enumerate(bins) if entry[2] < needed]
        if SPAN_LIMIT:
            thin = [index for index in thin if bins[index][1] - bins[index][0] <= 2 * width]
        if WIDE:
            thin = sorted(set(thin) | {index for index, (low, high, count) in enumerate(bins) if high - low == 2 * width and count == needed})
        if not thin:
            break
        current = thin[0] if UPWARD else thin[-1]
        options = [index for index in (current - 1, current + 1) if 0 <= index < len(bins)]
        if TOUCHING:
            options = [index for index in options if bins[min(index, current)][1] == bins[max(index, current)][0]] or options
        if FRESH:
            options = [index for index in options if bins[index][1] - bins[index][0] == width] or options
        other = min(options, key=lambda index: (bins[index][2] if SMALLER else -bins[index][2], index if LOWER else -index))
        left = min(current, other)
        bins[left:left + 2] = [(bins[left][0], bins[left + 1][1], bins[left][2] + bins[left + 1][2])]
    return bins


# The generator of its calls.
INPUTS = (
    '`values` is a non-empty, unsorted list of whole numbers, which may repeat and may be 0 or negative, and '
    '`width` and `min_count` are whole numbers of at least 1.'
)


def generate(rng, size):
    width = rng.choice([2, 5, 10])
    top = width * (3 + size * 2 // 3)
    values = []
    for _ in range(size):
        values.append(values[-1] if values and rng.random() < 0.15 else rng.randrange(top))
    if rng.random() < 0.3:
        values[rng.randrange(size)] = top + 2 * width
    return dict(values=values, width=width, min_count=rng.choice([2, 2, 3, 3]))


def generate_wide(rng, size):
    width = rng.choice([1, 1, 3, 4, 7, 12, 20, 25, 50, 100])
    min_count = rng.randint(1, 3 + size // 5)
    span = width * (3 + size * rng.choice([1, 2]) // min_count)
    low = rng.choice([0, 0, -span // 2, width * rng.randint(3, 40)])
    values = []
    for _ in range(size):
        values.append(values[-1] if values and rng.random() < 0.12 else low + rng.randrange(span))
    if rng.random() < 0.3:
        values[rng.randrange(size)] = low + span + rng.randint(0, 5 * width)
    return dict(values=values, width=width, min_count=min_count)
