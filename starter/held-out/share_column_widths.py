# A model wrote this function with switches, from examples/subjects.txt:174.
SUMMARY = (
    "Shares a table's `total` width among `columns` (header, wanted width). Each column has one turn, in "
    'which it claims its wanted width, cut to its cap. The cap is normally `cap`. The column is normally '
    'granted its claim, or what is available if that is less. What is available is normally all the '
    'width not yet used. A column that is granted 0 is hidden. Returns (header, width) for each column, '
    'normally in input order, and the width left.'
)
RULES = {
    'HEADER': (
        "A column's wanted width is raised to at least the length of its header before the cut to its cap. "
        'This does not change the order of turns.'
    ),
    'BORDER': (
        'Once any column has been granted width, each later column has 1 less available, but not below 0. If '
        'the later column is granted any width, that 1 is used up as well.'
    ),
    'RESERVE': (
        "On a column's turn, what is available is 1 less for each column still to have its turn, but not "
        'below 0.'
    ),
    'CARRY': (
        "From the second turn on, a column's cap is raised by as much as the previous turn's grant fell "
        'short of `cap`, but by at most 2. A hidden column counts as a grant of 0.'
    ),
    'TOO_NARROW': (
        "A grant of less than half the column's claim becomes 0. The claim is taken after the cut to the "
        'cap.'
    ),
    'TOP_UP': (
        'After all turns, the columns are gone through once more in order of turns, while any width is left. '
        'Each column that is not hidden and has less than its wanted width as given gets 1 more, regardless '
        'of any cap.'
    ),
}
CHOICES = {
    'NARROW_FIRST': (
        'On: Turns are sorted by rising wanted width as given. Ties keep the order that they would otherwise '
        'have. Off: The wanted widths have no effect on the order of turns.'
    ),
    'FROM_RIGHT': (
        'On: Before any sorting, the turns run from the last column to the first. Off: Before any sorting, '
        'the turns run from the first column to the last.'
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
INPUTS = (
    '`columns` is a non-empty list of pairs of a unique lower-case word and a whole number of at least '
    '1, `total` is a whole number of at least 0, and `cap` is a whole number of at least 1.'
)


def generate(rng, size):
    words = "id name qty price date city tag note sum tax unit code age state zip url type rank size owner"
    headers = rng.sample(words.split(), size)
    columns = [(header, rng.choice([1, 2, 3, 4, 5, 6, 7, 8, 9, 12])) for header in headers]
    return dict(columns=columns, total=rng.randint(3 * size, 6 * size + 2), cap=rng.randint(4, 6))


def generate_wide(rng, size):
    words = "no customer description email phone status country amount currency created updated department title sku"
    words += " address discount weight category supplier balance manufacturer rating due priority comment region ref"
    headers = rng.sample((words + " vat colour warehouse isbn author").split(), size)
    cap = rng.choice([1, 2, 3, 7, 8, 10, 12, 16, 25, 40])
    usual = [rng.randint(1, 2 * cap + 1) for _ in range(3)]
    columns = [(header, rng.choice(usual + [cap, rng.randint(1, cap), rng.randint(1, cap + 3)])) for header in headers]
    need = sum(min(wanted, cap) for _, wanted in columns)
    total = rng.randint(need // 2, need + 2 * size + cap) if rng.random() < 0.92 else rng.randint(0, 2)
    return dict(columns=columns, total=total, cap=cap)
