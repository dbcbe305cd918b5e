# A model wrote this function with switches, from examples/subjects.txt:171.
SUMMARY = (
    'Thins out a series of values, whose positions count from 0, by removing inner points one by one '
    "while more than keep points remain; the first and last are never removed. An inner point's weight "
    'is the sum of its distances in value to its two present neighbours, and the lightest point '
    'considered goes next. Returns (position, value) of the removed points in order of removal.'
)
RULES = {
    'PEAKS': (
        'Points strictly above or strictly below both present neighbours are not considered, unless no '
        'other inner point is left; this comes before any other preference.'
    ),
    'SPREAD': (
        'Just before the pick, the two points that were the neighbours of the latest picked point at the '
        'moment it was picked are set aside, unless none would remain.'
    ),
    'WIDTH': (
        "A point's weight is raised by the number of removed positions between its two present neighbours."
    ),
    'INHERIT': (
        'When a point is picked, its left neighbour gains 1 weight for the rest of the call; such gains add '
        'up.'
    ),
    'UNIQUE': 'A point whose value no other present point has, the first and last included, weighs 2 more.',
    'PLATEAU': (
        'After a pick, its right neighbour is removed too, as the next entry and with no other effect, if '
        'that is an inner point of the same value and more than keep points remain.'
    ),
}
CHOICES = {
    'LEFT_TIE': (
        'On: Of equally light points the leftmost goes. Off: Of equally light points the rightmost goes.'
    ),
    'SQUARED': (
        'On: Each of the two distances is squared before they are added. Off: The two distances are added '
        'as they are.'
    ),
    'ENDS_COUNT': (
        'On: The first and last points count among the points that remain. Off: Only inner points count as '
        'remaining.'
    ),
    'RESTORE_ORDER': 'On: The result is finally reversed. Off: The result is not reversed.',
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
def generate(rng, size):
    value, values = rng.randint(3, 7), []
    for _ in range(size):
        values.append(value)
        value = max(0, value + rng.choice([-3, -2, -1, -1, 0, 0, 1, 1, 2, 3]))
    return dict(values=values, keep=rng.randint(1, max(2, size // 3)))
