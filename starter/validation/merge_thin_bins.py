# A model wrote this function with switches, from examples/subjects.txt:170.
SUMMARY = (
    'Puts whole values into bins of the given width, which start at multiples of width; only bins that '
    'hold values exist. Then, while there is more than one bin, the first thin bin in scanning order, '
    'judged by min_count, is merged with a neighbouring bin in the list, the merged bin spanning both. '
    'Returns (low, high, count) for each bin, rising, with high not included.'
)
RULES = {
    'ECHO': 'A value equal to the value directly before it in the input is not counted.',
    'TOUCHING': (
        'A thin bin with a neighbour that touches it considers only touching neighbours; this comes before '
        'any other preference.'
    ),
    'FRESH': (
        'After any narrowing to touching neighbours and before counts are compared, a neighbour that is the '
        'result of a merge is passed over if an unmerged neighbour is still considered.'
    ),
    'SPAN_LIMIT': 'A bin that is more than 2 widths wide is never thin.',
    'OUTLIER': (
        'Once, before merging, if there is more than one bin, the highest bin is dropped if it holds a '
        'single counted value and does not touch the bin before it.'
    ),
    'WIDE': 'A bin that is exactly 2 widths wide needs 1 more value than usual not to be thin.',
}
CHOICES = {
    'INCLUSIVE': (
        'On: A bin with at most min_count values is thin. Off: A bin with fewer than min_count values is '
        'thin.'
    ),
    'UPWARD': 'On: Bins are scanned from lowest to highest. Off: Bins are scanned from highest to lowest.',
    'SMALLER': (
        'On: Of two considered neighbours the one with fewer values is taken. Off: Of two considered '
        'neighbours the one with more values is taken.'
    ),
    'LOWER': (
        'On: Of two considered neighbours with equal counts the lower is taken. Off: Of two considered '
        'neighbours with equal counts the higher is taken.'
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
def generate(rng, size):
    width = rng.choice([2, 5, 10])
    top = width * (3 + size // 2)
    values = []
    for _ in range(size):
        values.append(values[-1] if values and rng.random() < 0.15 else rng.randrange(top))
    if rng.random() < 0.3:
        values[rng.randrange(size)] = top + 2 * width
    return dict(values=values, width=width, min_count=rng.choice([2, 2, 2, 3]))
