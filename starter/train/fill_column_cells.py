# A model wrote this function with switches, from examples/subjects.txt:10.
SUMMARY = (
    "Fills a spreadsheet column written as one character per cell, where '.' is an empty cell and every "
    'other character is a value. The cells are visited in one direction, and an empty cell takes the '
    'carried value, which is the latest value met, if it is within reach of it; otherwise it stays '
    'empty. Returns the column in its original order.'
)
RULES = {
    'COUNT_ON': (
        'When the carried value is a digit, each cell filled from it is 1 higher than the cell visited '
        'before it, up to 9; a wrapped value counts on in the same way.'
    ),
    'REPEAT_EXTENDS': (
        'A value equal to the previous value met, both as written in the input, has its reach raised by 1.'
    ),
    'BRIDGE': (
        'A gap with the same input value on both sides is filled entirely from the carried value, '
        'regardless of any rule on reach, and uses up reach as far as there is any.'
    ),
    'MARK_COPIES': 'Letters filled from the carried value are written in lower case.',
    'SAVE_REACH': (
        'Reach that a value, also a wrapped one, has left when the next value comes, including any that was '
        "added to it, is added to that next value's reach; a gap longer than the reach leaves none."
    ),
    'LOOK_AHEAD': (
        'An empty cell that would stay empty takes the input value of the cell to be visited directly after '
        'it, if that holds one, exactly as it is written and never around the end of the column.'
    ),
}
CHOICES = {
    'DOWNWARD': 'On: Cells are visited from first to last. Off: Cells are visited from last to first.',
    'COUNT_SOURCE': (
        "On: The value's own cell counts towards reach, so that its reach is 1 lower, but not below 0, "
        'before anything is added to it. Off: A value fills as many cells as reach.'
    ),
    'WRAP': (
        'On: The column is a ring only for the start: the last value in visiting order is carried into the '
        'first cells as if it stood just before them, but is no previous value or gap side. Off: Nothing is '
        'carried before the first value.'
    ),
    'WHOLE_GAPS': (
        'On: A value whose reach does not cover its whole gap fills none of it. Off: A value fills as much '
        'of its gap as its reach covers.'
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
def generate(rng, size):
    values = rng.sample("ABCD", 2) + [rng.choice("1357")]
    column = "." * rng.choice([0, 0, 1, 2])
    value = rng.choice(values)
    while len(column) < size:
        if rng.random() < 0.7:
            value = rng.choice(values)
        column += value + "." * rng.choice([0, 1, 1, 2, 3, 4])
    return dict(column=column[:size], reach=rng.randint(2, 3))
