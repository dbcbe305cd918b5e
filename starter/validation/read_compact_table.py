# A model wrote this function with switches, from examples/parsing.py:1#31.
SUMMARY = (
    "Reads a compact table. Outside quotes, ',' ends a cell and ';' ends a cell and its row. The end of "
    'the text always does so too, even inside quotes, after a final \';\' or in an empty text. A \'"\' '
    'switches quoting on or off and is dropped, and any other character belongs to the cell. A cell '
    'counts as quoted if it had a \'"\'. Each finished row is cut to width cells. Returns the rows.'
)
RULES = {
    'DOUBLED': (
        'A \'"\' that switches quoting on directly after one that switched it off adds a \'"\' to the cell.'
    ),
    'ABOVE': (
        'An empty unquoted cell takes the text of the cell at its position in the latest returned row, if '
        'there is one, and then counts as written so; this comes after any stripping.'
    ),
    'REPEAT': (
        "An unquoted cell of at least 2 characters that ends in '*' loses that '*' and is added twice; this "
        'comes after any stripping and filling.'
    ),
    'JOIN': (
        "An unquoted cell that starts with '+' is appended, without the '+', to the cell before it in its "
        'row instead of being added; this is the last step, and a doubled cell is appended twice. If the '
        "row has no cell yet, it is added with its '+', twice if doubled."
    ),
    'OVERFLOW': (
        'The cells cut from a row become, unchanged, the first cells of the next row, where they count for '
        'positions and can be appended to; those cut from the last row are lost.'
    ),
    'SKIP_BLANK': 'A row whose cells are all empty after cutting is not returned.',
}
CHOICES = {
    'STRIP': 'On: Unquoted cells first lose their outer spaces. Off: Cells keep their spaces.',
    'PAD': 'On: A row shorter than width is padded with empty cells. Off: A short row stays short.',
    'KEEP_END': (
        'On: A row that is too long keeps its last cells. Off: A row that is too long keeps its first '
        'cells.'
    ),
    'ROW_CLOSES': (
        "On: A ';' acts even inside quotes, and switches quoting off. Off: A ';' inside quotes is an "
        'ordinary character.'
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
def generate(rng, size):
    text = rng.choice(["", "", "", ";", '"";'])
    while len(text) < size:
        text += rng.choice(["a", "b", "c", "", "", "a*", "b*", "+c", "+a", " b", '""', '"a""b"', '"a;"', '","'])
        text += rng.choice(",,,;;")
    return {"text": text[:size], "width": rng.choice([2, 2, 3])}
