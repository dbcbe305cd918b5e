# A model wrote this function with switches, from examples/subjects.txt:18.
SUMMARY = (
    'Reads the guitar tab `tab`, one text per string, column by column. The strings take turns within a '
    'column. Each single digit is a note with that written fret, which is normally moved by `capo`. Other '
    'characters and missing columns play nothing. A note whose moved fret is below 0 or above `max_fret` is '
    'normally dropped. Returns the notes that are kept as (string number, final fret), in the order read.'
)
RULES = {
    'OPEN': 'A written 0 is not moved by `capo` and stays fret 0.',
    'CLAMP': (
        'A moved fret below 0 becomes 0, and one above `max_fret` becomes `max_fret`, so that neither is '
        'dropped for its range.'
    ),
    'TIE': (
        'A digit equal to the character directly before it on its string is a held note and is not played, '
        'even if that earlier note was dropped or held.'
    ),
    'TWO_FINGERS': 'Once 2 notes of a column are in the result, the column\'s other notes are dropped.',
    'REACH': (
        'A note is dropped if its final fret is more than 2 from that of a note of the same column that is '
        'already in the result.'
    ),
    'ALTERNATE': (
        'After each column that puts a note in the result, the order in which the strings take turns is '
        'reversed.'
    ),
}
CHOICES = {
    'ADD': 'On: `capo` is added to a written fret. Off: `capo` is subtracted from a written fret.',
    'TOP_FIRST': (
        'On: The strings start out taking turns from the first text to the last. Off: The strings start out '
        'taking turns from the last text to the first.'
    ),
    'NUMBER_DOWN': (
        'On: Strings are numbered from 1 starting at the first text. Off: Strings are numbered from 1 '
        'starting at the last text.'
    ),
    'SHORTEST': (
        'On: Reading stops at the end of the shortest text. Off: Reading goes on to the end of the longest '
        'text.'
    ),
}

def read_tab_notes(tab: list[str], capo: int, max_fret: int) -> list[tuple[int, int]]:
    order = list(range(len(tab))) if TOP_FIRST else list(reversed(range(len(tab))))
    columns = min(map(len, tab), default=0) if SHORTEST else max(map(len, tab), default=0)
    notes = []
    for column in range(columns):
        if TWO_FINGERS or REACH or ALTERNATE:
            begin = len(notes)
        for row in order:
            char = tab[row][column:column + 1]
            if not char.isdigit():
                continue
            if TIE:
                if column and tab[row][column - 1] == char:
                    continue
            fret = int(char) + capo if ADD else int(char) - capo
            if OPEN:
                if char == "0":
                    fret = 0
            if CLAMP:
                fret = max(0, min(max_fret, fret))
            if not 0 <= fret <= max_fret:
                continue
            if TWO_FINGERS:
                if len(notes) - begin >= 2:
                    continue
            if REACH:
                if any(abs(fret - other) > 2 for _, other in notes[begin:]):
                    continue
            notes.append((row + 1 if NUMBER_DOWN else len(tab) - row, fret))
        if ALTERNATE:
            if len(notes) > begin:
                order.reverse()
    return notes


# The generator of its calls.
INPUTS = (
    "`tab` is a non-empty list of non-empty texts, which may differ in length and are made of digits, '-' "
    "and the signs 'h', 'p', 'x', '/', '~' and '|'; `capo` is a whole number of at least 0, and `max_fret` "
    'is one of at least 1.'
)


def generate(rng, size):
    tab = []
    for _ in range(rng.randint(3, 4)):
        line = ""
        for _ in range(size):
            line += line[-1] if line and rng.random() < 0.2 else rng.choice("------01233445579")
        tab.append(line)
    if size > 1 and rng.random() < 0.4:
        row = rng.randrange(len(tab))
        tab[row] = tab[row][:-1]
    return dict(tab=tab, capo=rng.randint(1, 2), max_fret=rng.randint(5, 7))


def generate_wide(rng, size):
    frets = "00" + rng.choice(["123", "2345", "3578", "5679", "789", "123456789"])
    tab = []
    for _ in range(rng.choice([1, 2, 3, 4, 5, 6, 6, 6, 7, 8])):
        line = ""
        for column in range(size):
            if column % 9 == 8:
                line += "|"
            elif line[-1:].isdigit() and rng.random() < 0.35:
                line += rng.choice([line[-1]] * 5 + list("hp/~"))
            elif line[-1:] in ("h", "p", "/") or rng.random() < 0.45:
                line += rng.choice(frets)
            else:
                line += rng.choice("-" * 20 + "x")
        tab.append(line[:rng.randint(size // 2 + 1, size)] if rng.random() < 0.15 else line)
    capo = rng.choice([0, 1, 2, 3, 3, 4, 5, 7, 9])
    return dict(tab=tab, capo=capo, max_fret=rng.randint(1, 12 + capo))
