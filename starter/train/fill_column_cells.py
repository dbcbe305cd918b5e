# A model wrote this function with switches, from examples/subjects.txt:10.
SUMMARY = (
    "Fills a spreadsheet `column` written as one character per cell. A '.' is an empty cell, every other "
    'character is a value, and a gap is a whole run of empty cells. The cells are visited in one '
    'direction, and the latest input value met is carried along. Each value has a reach, normally '
    '`reach`, and each empty cell after it uses up 1 of that. An empty cell is normally filled with the '
    'carried value if some reach is left for it, and otherwise normally stays empty. Returns the column '
    'as a text in its original order.'
)
RULES = {
    'COUNT_ON': (
        'When the carried value is a digit, the cells filled from it count on from it, each 1 higher than '
        'the one before, but never above 9.'
    ),
    'REPEAT_EXTENDS': (
        'A value that equals the previous value met, both as written in the input, has its reach raised '
        'by 1.'
    ),
    'BRIDGE': (
        'A gap with the same input value on both sides is filled entirely from the carried value, '
        'whatever any rule says about reach. Its cells still use up reach as far as there is any.'
    ),
    'MARK_COPIES': 'Letters filled from the carried value are written in lower case.',
    'SAVE_REACH': (
        'Whatever reach the carried value has left when the next value is met, including any that was '
        "added to it, is added to that next value's reach. A gap longer than the reach leaves none."
    ),
    'LOOK_AHEAD': (
        'An empty cell that would stay empty takes the input value of the cell to be visited directly '
        'after it, if that cell holds one. The value is copied exactly as written, and never around the '
        'end of the column.'
    ),
}
CHOICES = {
    'DOWNWARD': 'On: Cells are visited from first to last. Off: Cells are visited from last to first.',
    'COUNT_SOURCE': (
        "On: A value's own cell counts towards its reach, so its reach is `reach` minus 1, but not below "
        "0, before anything is added. Off: A value's own cell does not count towards its reach, so its "
        'reach is `reach` before anything is added.'
    ),
    'WRAP': (
        'On: The last input value in visiting order is carried into the first cells, with a fresh reach, '
        'as if it stood just before them. There it does not count as a previous value met or as the side '
        'of a gap, and gaps at the two ends stay separate. Off: Nothing is carried before the first value '
        'is met.'
    ),
    'WHOLE_GAPS': (
        'On: A value whose reach does not cover the whole gap after it fills none of that gap. Off: A '
        'value fills as much of the gap after it as its reach covers.'
    ),
}

def fill_column_cells(column: str, reach: int) -> str:
    cells = column if DOWNWARD else column[::-1]
    span = max(0, reach - 1) if COUNT_SOURCE else reach
    carried = cells.rstrip(".")[-1:] if WRAP else ""
    left = span if carried else 0
    filled = ""
    for i, cell in enumerate(cells):
        if cell != ".":
            left = span + left if SAVE_REACH else span
            if REPEAT_EXTENDS:
                if cells[:i].rstrip(".").endswith(cell):
                    left += 1
            carried = cell
            filled += cell
            continue
        if WHOLE_GAPS:
            if len(cells[i:]) - len(cells[i:].lstrip(".")) > left:
                left = 0
        fills = left > 0
        left = max(0, left - 1)
        if BRIDGE:
            if cells[:i].strip(".") and cells[i:].lstrip(".")[:1] == cells[:i].rstrip(".")[-1]:
                fills = True
        if fills:
            if COUNT_ON:
                if carried in "012345678":
                    carried = str(int(carried) + 1)
            cell = carried.lower() if MARK_COPIES else carried
        if LOOK_AHEAD:
            if not fills:
                cell = cells[i + 1:i + 2] or "."
        filled += cell
    return filled if DOWNWARD else filled[::-1]


# The generator of its calls.
INPUTS = (
    "`column` is a non-empty text of '.', digits and letters in either case, and `reach` is a whole "
    'number of at least 0.'
)


def generate(rng, size):
    values = rng.sample("ABCD", 2) + [rng.choice("1357")]
    column = "." * rng.choice([0, 0, 1, 2])
    value = rng.choice(values)
    while len(column) < size:
        if rng.random() < 0.7:
            value = rng.choice(values)
        column += value + "." * rng.choice([0, 1, 1, 2, 3, 4])
    return dict(column=column[:size], reach=rng.randint(2, 3))


def generate_wide(rng, size):
    marks = rng.choice(["YN", "SML", "ABCDEF", "MTWF", "PQRK", "xo", "yYn"])
    values = rng.sample(marks, rng.randint(1, len(marks))) + rng.sample("0123456789", rng.randint(0, 2))
    reach = rng.randint(0, 3 + size // 4)
    column = "." * rng.choice([0, 0, 1, 2, reach])
    value = rng.choice(values)
    while len(column) < size:
        if rng.random() < 0.7:
            value = rng.choice(values)
        column += value + "." * rng.choice([0, 1, 2, max(0, reach - 1), reach, reach + 1, reach + 2, 2 * reach])
    return dict(column=column[:size], reach=reach)
