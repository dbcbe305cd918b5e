# A model wrote this function with switches, from examples/subjects.txt:18.
SUMMARY = (
    'Reads a guitar tab, one text per string, column by column, with the strings taking turns within a '
    'column. Each digit is a fret, which is moved by the capo, and other characters and missing columns '
    'play nothing. A note whose moved fret is below 0 or above max_fret is dropped; returns the notes '
    'as (string number, fret).'
)
RULES = {
    'OPEN': 'A written 0 is not moved by the capo and stays fret 0.',
    'CLAMP': (
        'A moved fret below 0 or above max_fret is brought to the nearest of those limits instead of being '
        'dropped.'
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
    'ADD': 'On: The capo is added to a written fret. Off: The capo is subtracted from a written fret.',
    'TOP_FIRST': (
        'On: The turns begin in order from the first text to the last. Off: The turns begin in order from '
        'the last text to the first.'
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
