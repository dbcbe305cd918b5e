# A model wrote this function with switches, from examples/subjects.txt:174.
SUMMARY = (
    "Shares a table's total width among columns (header, wanted width). Each column in turn claims its "
    'wanted width, cut to cap, and is granted that, or as much as is still available. Returns (header, '
    'width) for each column in input order, with 0 for a hidden one, and the width left. A column whose '
    'claim exceeds what is available gets what is available.'
)
RULES = {
    'HEADER': (
        "A column's wanted width is raised to the length of its header before the cut to cap; this does not "
        'change the order of turns.'
    ),
    'BORDER': (
        'Once any column has been granted width, each further one has 1 less available, and uses that 1 up '
        'if it is granted width.'
    ),
    'RESERVE': (
        "On a column's turn, 1 for each column still to have its turn is not available to it; what is "
        'available is never below 0.'
    ),
    'CARRY': (
        "From the second turn on, a column's cap is raised by as much as the grant of the turn just before, "
        '0 for a hidden column, fell short of the given cap, but by at most 2.'
    ),
    'TOO_NARROW': 'A grant of less than half the column\'s claim, as cut to its cap, becomes 0.',
    'TOP_UP': (
        'After all turns, in a single pass in order of turns and while any width is left, each column that '
        'is not hidden and has less than its given wanted width gets 1 more, regardless of cap.'
    ),
}
CHOICES = {
    'NARROW_FIRST': (
        'On: Turns go by rising wanted width, keeping the basic order on ties. Off: Turns follow the basic '
        'order.'
    ),
    'FROM_RIGHT': (
        'On: The basic order of turns is from the last column to the first. Off: The basic order of turns '
        'is from the first column to the last.'
    ),
    'HIDDEN_LAST': (
        'On: Hidden columns are finally moved to the end of the result, keeping their order. Off: Hidden '
        'columns keep their place in the result.'
    ),
}
FIXED = {'PARTIAL': True}

def share_column_widths(columns: list[tuple[str, int]], total: int, cap: int) -> tuple[list[tuple[str, int]], int]:
    order = list(range(len(columns)))
    if FROM_RIGHT:
        order.reverse()
    if NARROW_FIRST:
        order.sort(key=lambda index: columns[index][1])
    widths = {}
    for index in order:
        header, wanted = columns[index]
        limit = cap
        if CARRY:
            if widths:
                limit += min(2, max(0, cap - list(widths.values())[-1]))
        claim = min(max(wanted, len(header)) if HEADER else wanted, limit)
        available = total
        if BORDER:
            if any(widths.values()):
                available = max(0, available - 1)
        if RESERVE:
            available = max(0, available - (len(order) - len(widths) - 1))
        grant = claim
        if claim > available:
            grant = available if PARTIAL else 0
        if TOO_NARROW:
            if 2 * grant < claim:
                grant = 0
        if BORDER:
            if grant and any(widths.values()):
                total -= 1
        total -= grant
        widths[index] = grant
    if TOP_UP:
        for index in [index for index in order if 0 < widths[index] < columns[index][1]][:total]:
            widths[index] += 1
            total -= 1
    result = [(header, widths[index]) for index, (header, _) in enumerate(columns)]
    return (sorted(result, key=lambda column: column[1] == 0) if HIDDEN_LAST else result), total


# The generator of its calls.
def generate(rng, size):
    headers = rng.sample("id name qty price date city tag note sum tax unit code age state zip url type rank size owner".split(), size)
    columns = [(header, rng.choice([1, 2, 3, 4, 5, 6, 7, 8, 9, 12])) for header in headers]
    return dict(columns=columns, total=rng.randint(3 * size, 6 * size + 2), cap=rng.randint(4, 6))
