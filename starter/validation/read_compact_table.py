# A model wrote this function with switches, from examples/parsing.py:1#31.
SUMMARY = (
    'Reads a compact table from `text`. A \'"\' switches quoting on or off and is normally dropped. Outside '
    "quotes, ',' ends a cell, and ';' ends a cell and its row. The end of the text always ends a cell and "
    "a row, even inside quotes, after a final ';' or in an empty text. Other characters normally belong "
    'to the cell. A cell counts as quoted if it had a \'"\'. Each finished row is cut to at most `width` '
    'cells. Returns the rows as lists of cells.'
)
RULES = {
    'DOUBLED': (
        'A \'"\' that switches quoting on directly after one that switched it off adds a \'"\' to the cell.'
    ),
    'ABOVE': (
        'An empty unquoted cell takes the text at its position in the latest row put in the result, if there '
        'is one. It is then treated as if that text had been written there unquoted. This comes after any '
        'removal of outer spaces and before other rules change the cell.'
    ),
    'REPEAT': (
        "An unquoted cell of at least 2 characters that ends in '*' loses that '*' and is added twice. This "
        'is judged after any removal of outer spaces and any filling of empty cells.'
    ),
    'JOIN': (
        "An unquoted cell that starts with '+' is not added, but appended without the '+' to the cell before "
        "it in its row. If the row has no cell yet, it is added with its '+'. This is the last step for a "
        'cell, and one that another rule doubles is appended twice or added twice.'
    ),
    'OVERFLOW': (
        'The cells cut from a row become the first cells of the next row, unchanged. There they take up '
        'positions like other cells, and later cells follow them. Those cut from the last row are lost.'
    ),
    'SKIP_BLANK': 'A row whose cells are all empty after cutting is not returned.',
}
CHOICES = {
    'STRIP': (
        'On: Unquoted cells lose their outer spaces before any other rule applies. Off: Cells keep their '
        'outer spaces.'
    ),
    'PAD': (
        'On: A row with fewer than `width` cells is padded at its end with empty cells. Off: A row with fewer '
        'than `width` cells stays short.'
    ),
    'KEEP_END': (
        'On: A row that is too long keeps its last `width` cells. Off: A row that is too long keeps its first '
        '`width` cells.'
    ),
    'ROW_CLOSES': (
        "On: A ';' inside quotes switches quoting off and ends the cell and its row. Off: A ';' inside quotes "
        'is an ordinary character.'
    ),
}

def read_compact_table(text: str, width: int) -> list[list[str]]:
    rows, row = [], []
    cell, quoting = "", False
    if STRIP or ABOVE or REPEAT or JOIN:
        quoted = False
    for index, char in enumerate(text + ";"):
        if ROW_CLOSES:
            if char == ";":
                quoting = False
        if index == len(text):
            quoting = False
        if char == '"':
            if DOUBLED:
                if not quoting and index and text[index - 1] == '"':
                    cell += char
            quoting = not quoting
            if STRIP or ABOVE or REPEAT or JOIN:
                quoted = True
            continue
        if quoting or char not in ",;":
            cell += char
            continue
        if STRIP:
            if not quoted:
                cell = cell.strip(" ")
        if ABOVE:
            if not quoted and not cell and rows and len(row) < len(rows[-1]):
                cell = rows[-1][len(row)]
        added = [cell]
        if REPEAT:
            if not quoted and len(cell) >= 2 and cell.endswith("*"):
                added = [cell[:-1]] * 2
        if JOIN:
            if not quoted and row and cell.startswith("+"):
                row[-1] += "".join(part[1:] for part in added)
                added = []
        row += added
        cell = ""
        if STRIP or ABOVE or REPEAT or JOIN:
            quoted = False
        if char == ";":
            extra = max(0, len(row) - width)
            rows.append(row[extra:] if KEEP_END else row[:width])
            if PAD:
                rows[-1] += [""] * (width - len(row))
            if SKIP_BLANK:
                if not any(rows[-1]):
                    rows.pop()
            if OVERFLOW:
                row = row[:extra] if KEEP_END else row[width:]
            else:
                row = []
    return rows


# The generator of its calls.
INPUTS = (
    '`text` is a possibly empty, one-line text of words in any case, numbers, spaces and the characters '
    '\',\', \';\', \'"\', \'*\' and \'+\', whose double quotes need not balance; `width` is a whole number of at '
    'least 1.'
)


def draw(rng, size, width, words, endings):
    rows = []
    while size > 0:
        row = []
        for _ in range(min(size, max(1, width + rng.choice([-2, -1, 0, 0, 0, 1, 1, width])))):
            word, other = rng.sample(words, 2)
            marked = [word + "*", word + "*", "+" + rng.choice(endings), "+" + rng.choice(endings), " " + word]
            quoted = [f'"{word}, {other}"', f'"{word}; {other}"', f'"9"" {word}"', '""']
            row.append(rng.choice(rng.choice([[word]] * 4 + [[""]] * 2 + [marked] * 3 + [quoted] * 2)))
        rows.append(",".join(row))
        size -= len(row)
        if rng.random() < 0.12:
            rows.append("")
    return ";".join(rows)


def generate(rng, size):
    width = rng.choice([2, 2, 3])
    return {"text": draw(rng, size, width, ["tea", "jam", "pie", "egg", "bun"], ["s", "pot"]), "width": width}


def generate_wide(rng, size):
    width = rng.choice([1, 2, 3, 4, 4, 5, 6, 8])
    pool = ["Paris", "New York", "Oslo", "screw", "hinge", "washer ", "cardboard box", "USB", "12", "250", "2024"]
    text = draw(rng, size, width, rng.sample(pool, 5), ["es", " large", " XL", "00", " spare*"])
    if rng.random() < 0.15:
        text = "".join(text.rsplit('"', 1))
    return {"text": text, "width": width}
