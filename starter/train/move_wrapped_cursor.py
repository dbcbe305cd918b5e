# A model wrote this function with switches, from examples/formatting.py:1#33.
SUMMARY = (
    "Moves a cursor (row, column), starting at (0, 0), through wrapped lines of text. 'l' and 'r' move "
    "it one column left and right, 'u' and 'd' one row up and down, cutting the column to the new line, "
    "and 'e' to the last column of its line. A move that is not possible leaves it in place, and other "
    'characters are ignored. Returns the position after each move, or an empty list if there are no '
    'lines.'
)
RULES = {
    'FLOW': (
        "An 'r' at a line's last column goes to column 0 of the next line, and an 'l' at column 0 to the "
        'last column of the previous line, if that line exists.'
    ),
    'MEMORY': (
        "Consecutive 'u' and 'd' moves that change row all aim at the column that the cursor had before the "
        "first 'u' or 'd' of the run; a 'u' or 'd' that is not possible neither ends the run nor changes "
        "that aim, and any 'l', 'r' or 'e' ends it."
    ),
    'SKIP_EMPTY': (
        "A 'u' or 'd' passes over empty lines, and is not possible if only empty lines lie in its "
        'direction.'
    ),
    'SKIP_SPACE': (
        "An 'l' or 'r' that moves within its line and lands on a space goes one column further, once, if "
        'that column is on the same line.'
    ),
    'END_TOGGLES': 'An \'e\' at a line\'s last column goes to column 0.',
    'EDGE_JUMP': (
        "A 'u' that is not possible goes to column 0 of its line, and a 'd' that is not possible to its "
        'last column.'
    ),
}
CHOICES = {
    'PAST_END': (
        "On: A line's last column is its length. Off: A line's last column is its length less 1, but at "
        'least 0.'
    ),
    'START_END': (
        'On: The cursor starts at column 0 of the last line instead. Off: The cursor starts on the first '
        'line.'
    ),
    'STRIP': (
        'On: Spaces at the end of each line are removed first. Off: Spaces at the end of a line count like '
        'any character.'
    ),
    'LIST_STAYS': (
        'On: Moves that leave the cursor in place are listed too. Off: Moves that leave the cursor in place '
        'are not listed, but still count as moves.'
    ),
}

def move_wrapped_cursor(lines: list[str], moves: str) -> list[tuple[int, int]]:
    if not lines:
        return []
    if STRIP:
        lines = [line.rstrip(" ") for line in lines]
    ends = [len(line) if PAST_END else max(0, len(line) - 1) for line in lines]
    row = len(lines) - 1 if START_END else 0
    column = 0
    trail = []
    if MEMORY:
        aim = 0
    for move in moves:
        if move not in "lrude":
            continue
        if not LIST_STAYS:
            before = (row, column)
        if move in "ud":
            rows = range(row + 1, len(lines)) if move == "d" else range(row - 1, -1, -1)
            if SKIP_EMPTY:
                rows = [other for other in rows if lines[other]]
            if rows:
                row = rows[0]
                column = min(aim if MEMORY else column, ends[row])
            elif EDGE_JUMP:
                column = ends[row] if move == "d" else 0
        elif move == "e":
            if END_TOGGLES:
                column = 0 if column == ends[row] else ends[row]
            else:
                column = ends[row]
        else:
            step = 1 if move == "r" else -1
            if 0 <= column + step <= ends[row]:
                column += step
                if SKIP_SPACE:
                    if lines[row][column:column + 1] == " " and 0 <= column + step <= ends[row]:
                        column += step
            elif FLOW:
                if 0 <= row + step < len(lines):
                    row += step
                    column = 0 if move == "r" else ends[row]
        if MEMORY:
            if move not in "ud":
                aim = column
        if LIST_STAYS:
            trail.append((row, column))
        elif (row, column) != before:
            trail.append((row, column))
    return trail


# The generator of its calls.
def generate(rng, size):
    lines = [" ".join(rng.choice(["a", "I", "go", "to", "the", "sea"]) for _ in range(rng.randint(1, 3))) + rng.choice(["", "", " "]) for _ in range(rng.randint(2, 4))]
    if rng.random() < 0.5:
        lines.insert(rng.randint(1, len(lines) - 1), "")
    moves = ""
    while len(moves) < size:
        moves += rng.choice(["r", "rr", "l", "el", "e", "d", "dd", "u", "uu", "du", "ud"])
    return dict(lines=lines, moves=moves[:size])
