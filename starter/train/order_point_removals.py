# A model wrote this function with switches, from examples/subjects.txt:171.
SUMMARY = (
    'Thins out the series `values`, whose positions count from 0. The first and last points are never '
    'removed. Inner points are picked and removed one by one while there are any and more than `keep` '
    "points count as remaining. An inner point's weight is normally the sum of two terms, one for its "
    'distance in value to each of its present neighbours. The lightest point considered is picked, and '
    'normally all inner points are considered. Returns a list with (position, value) for each removed '
    'point.'
)
RULES = {
    'PEAKS': (
        'Points strictly above or strictly below both present neighbours are not considered, unless no '
        'other inner point is left. This comes before any other preference.'
    ),
    'SPREAD': (
        'The two points that were the neighbours of the latest picked point when it was picked are not '
        'considered, unless no other point would be. This is the last narrowing before each pick.'
    ),
    'WIDTH': (
        "A point's weight is raised by the number of removed positions between its two present neighbours."
    ),
    'INHERIT': (
        'When a point is picked, its present left neighbour gains 1 weight for the rest of the call. '
        'These gains add up.'
    ),
    'UNIQUE': 'A point whose value no other present point has, the first and last included, weighs 2 more.',
    'PLATEAU': (
        'When a picked point has been removed, its right neighbour is removed next if it is an inner '
        'point of the same value and more than `keep` points still count as remaining. This extra removal '
        'is listed, but is not a pick.'
    ),
}
CHOICES = {
    'LEFT_TIE': (
        'On: Of equally light points the leftmost goes. Off: Of equally light points the rightmost goes.'
    ),
    'SQUARED': (
        "On: A point's distances to its two neighbours are each squared before they are added to give its "
        "weight. Off: A point's distances to its two neighbours are added as they are to give its weight."
    ),
    'ENDS_COUNT': (
        'On: The first and last points count among the points that remain. Off: Only inner points count as '
        'remaining.'
    ),
    'RESTORE_ORDER': (
        'On: The result lists the points in reverse order of removal. Off: The result '
        'lists the points in order of removal.'
    ),
}

def order_point_removals(values: list[int], keep: int) -> list[tuple[int, int]]:
    present = list(range(len(values)))
    least = max(2, keep) if ENDS_COUNT else keep + 2
    removed = []
    if SPREAD:
        beside = ()
    if INHERIT:
        gains = [0] * len(values)
    while len(present) > least:
        triples = list(zip(present, present[1:], present[2:]))
        if PEAKS:
            triples = [(a, b, c) for a, b, c in triples if (values[b] - values[a]) * (values[b] - values[c]) <= 0] or triples
        if SPREAD:
            triples = [triple for triple in triples if triple[1] not in beside] or triples
        weights = {}
        for left, point, right in triples:
            weight = sum((values[point] - values[other]) ** 2 if SQUARED else abs(values[point] - values[other]) for other in (left, right))
            if WIDTH:
                weight += right - left - 2
            if INHERIT:
                weight += gains[point]
            if UNIQUE:
                if sum(values[other] == values[point] for other in present) == 1:
                    weight += 2
            weights[left, point, right] = weight
        left, point, right = min(triples if LEFT_TIE else triples[::-1], key=weights.get)
        present.remove(point)
        removed.append((point, values[point]))
        if SPREAD:
            beside = (left, right)
        if INHERIT:
            gains[left] += 1
        if PLATEAU:
            if right != present[-1] and values[right] == values[point] and len(present) > least:
                present.remove(right)
                removed.append((right, values[right]))
    return removed[::-1] if RESTORE_ORDER else removed


# The generator of its calls.
INPUTS = (
    '`values` is a non-empty list of whole numbers, which may be 0, negative or repeated, and `keep` is a '
    'whole number of at least 0.'
)


def generate(rng, size):
    value, values = rng.randint(3, 7), []
    for _ in range(size):
        values.append(value)
        value = max(0, value + rng.choice([-3, -2, -1, -1, 0, 0, 1, 1, 2, 3]))
    return dict(values=values, keep=rng.randint(1, max(2, size // 3)))


def generate_wide(rng, size):
    value, values = rng.choice([-20, -3, 0, 12, 40, 150, 1000]) + rng.randint(0, 9), []
    step = rng.choice([2, 2, 3, 4, 8, 25])
    for _ in range(size):
        values.append(value)
        if rng.random() < 0.85:
            value += rng.randint(-step, step)
    return dict(values=values, keep=rng.randint(0, rng.choice([size // 3, size // 2, size * 2 // 3, size + 1])))
