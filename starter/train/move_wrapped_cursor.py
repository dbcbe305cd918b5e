# A model wrote this function with switches, from examples/formatting.py:1#33.
SUMMARY = (
    'Moves a cursor (row, column) through wrapped `lines` of text, following the characters of `moves`. '
    "Rows and columns count from 0. Normally 'l' and 'r' move the cursor one column left and right within "
    "its line, 'u' and 'd' move it one row up and down, cutting the column to the new line's last column, "
    "and 'e' moves it to the last column of its line. A move that is not possible normally leaves the "
    'cursor in place, and other characters are ignored. Returns the positions after the moves that are '
    'listed, which include all that change the position, or an empty list if there are no lines.'
)
RULES = {
    'FLOW': (
        "An 'r' at a line's last column goes to column 0 of the next line, and an 'l' at column 0 to the "
        'last column of the previous line, if that line exists.'
    ),
    'MEMORY': (
        "A 'u' or 'd' that changes row aims at the column that the cursor had after the latest 'l', 'r' or "
        "'e', even one that left it in place, or at column 0 if there has been none. The column is still "
        "cut to the new line's last column."
    ),
    'SKIP_EMPTY': (
        "A 'u' or 'd' passes over empty lines, and is not possible if only empty lines lie in its "
        'direction.'
    ),
    'SKIP_SPACE': (
        "An 'l' or 'r' that moves within its line and lands on a space goes one column further, once, "
        "unless that would pass column 0 or the line's last column."
    ),
    'END_TOGGLES': 'An \'e\' at a line\'s last column goes to column 0.',
    'EDGE_JUMP': (
        "A 'u' that cannot change row goes to column 0 of its line, and a 'd' that cannot change row goes "
        'to the last column of its line.'
    ),
}
CHOICES = {
    'PAST_END': (
        "On: A line's last column is its length. Off: A line's last column is its length less 1, but at "
        'least 0.'
    ),
    'START_END': (
        'On: The cursor starts at column 0 of the last line. Off: The cursor starts at column 0 of the '
        'first line.'
    ),
    'STRIP': (
        'On: Spaces at the end of each line are removed before anything else. Off: Spaces at the end of a '
        'line count like any character.'
    ),
    'LIST_STAYS': (
        'On: A move that leaves the cursor in place is listed in the result. Off: A move that leaves the '
        'cursor in place is not listed in the result, but still counts as a move.'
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
INPUTS = (
    '`lines` is a list, possibly empty, of texts of letters and spaces, which may be empty or start or end '
    "with spaces, and `moves` is a non-empty text of the letters 'l', 'r', 'u', 'd' and 'e', sometimes with "
    'spaces or commas between them.'
)


def generate(rng, size):
    phrases = ["I go", "to sea", "a day", "we sail", "at six", "on a boat", "go", "I", "so I am", "the end", "a cat"]
    lines = [phrase + rng.choice(["", "", " "]) for phrase in rng.sample(phrases, rng.randint(2, 4))]
    if rng.random() < 0.5:
        lines.insert(rng.randint(1, len(lines) - 1), "")
    moves = ""
    while len(moves) < size:
        moves += rng.choice(["r", "rr", "l", "el", "e", "d", "dd", "u", "uu", "du", "ud"])
    return dict(lines=lines, moves=moves[:size])


def generate_wide(rng, size):
    words = rng.choice([
        "Dear Maria thank you for a lovely evening I hope that we can meet again in September",
        "Heat a little oil in a heavy pan then add the onions and stir until they turn golden",
        "A train to Edinburgh leaves from platform two but passengers must change at York",
    ]).split() * 4
    lines = []
    for _ in range(0 if rng.random() < 0.02 else rng.randint(1, 4 + size // 4)):
        count = rng.choice([0, 1, 1, 2, 3, 4, 5])
        text, words = " ".join(words[:count]), words[count:]
        lines.append(rng.choice([""] * 7 + ["  "]) + text + rng.choice(["", "", "", " ", "   "]))
    runs = []
    while sum(map(len, runs)) < size + 2:
        move = rng.choice("llrruuddee")
        runs.append(move * rng.choice([1, 1, 2] if move == "e" else [1, 1, 1, 2, 2, 3, 6]))
    return dict(lines=lines, moves=rng.choice([""] * 6 + [" ", ","]).join(runs))
