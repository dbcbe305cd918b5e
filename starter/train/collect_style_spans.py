# A model wrote this function with switches, from examples/subjects.txt:137.
SUMMARY = (
    "Moves a text position through markup, character by character, and collects its spans of style. '*' "
    "and '_' are marks; every other character moves the position on by 1. A mark closes the open span "
    'of its kind, or opens one if there is none. Returns (mark, start, end) for each span in order of '
    'closing; spans still open at the end are closed there, in order of opening.'
)
RULES = {
    'ESCAPE': (
        'A backslash does not move the position, and makes the next character an ordinary one that moves it '
        'by 1 and has no other effect.'
    ),
    'FLANK': 'A mark that would open a span is an ordinary character if a space follows it directly.',
    'NEST': 'Closing a span first closes the other open span, if that was opened later.',
    'SQUEEZE': (
        'A space does not move the position if the last character that moved it was an unescaped space.'
    ),
    'SENTENCE': 'A full stop, after moving the position, closes all open spans in order of opening.',
    'JOIN': (
        'After all spans are closed and any empty ones dropped, in order of closing, a span that starts at '
        'most 1 after the end of the latest listed span of its kind extends that entry, which keeps its '
        'place, instead of being listed.'
    ),
}
CHOICES = {
    'KEEP_EMPTY': (
        'On: A span that ends where it starts is kept. Off: A span that ends where it starts is dropped '
        'before anything else is done with it.'
    ),
    'LENGTHS': (
        "On: The result shows each span's length in place of its end. Off: The result shows each span's "
        'end.'
    ),
    'BY_START': (
        'On: The result is finally sorted by start, keeping its order on ties. Off: The result is not '
        'sorted.'
    ),
    'FROM_ONE': 'On: The position starts at 1. Off: The position starts at 0.',
}

def collect_style_spans(markup: str) -> list[tuple[str, int, int]]:
    position = 1 if FROM_ONE else 0
    opened = {}
    closed = []
    if ESCAPE:
        escaped = False
    if SQUEEZE:
        spaced = False
    for index, char in enumerate(markup):
        if ESCAPE:
            if escaped:
                position += 1
                escaped = False
                if SQUEEZE:
                    spaced = False
                continue
            if char == "\\":
                escaped = True
                continue
        if char in opened:
            if NEST:
                inner = list(opened)[-1]
                if inner != char:
                    closed.append((inner, opened.pop(inner), position))
            closed.append((char, opened.pop(char), position))
            continue
        opens = char in "*_"
        if FLANK:
            if markup[index + 1:index + 2] == " ":
                opens = False
        if opens:
            opened[char] = position
            continue
        if SQUEEZE:
            if spaced and char == " ":
                continue
            spaced = char == " "
        position += 1
        if SENTENCE:
            if char == ".":
                closed += [(mark, start, position) for mark, start in opened.items()]
                opened = {}
    closed += [(mark, start, position) for mark, start in opened.items()]
    if not KEEP_EMPTY:
        closed = [span for span in closed if span[1] < span[2]]
    if JOIN:
        joined = []
        latest = {}
        for mark, start, end in closed:
            if mark in latest and start <= joined[latest[mark]][2] + 1:
                joined[latest[mark]] = (mark, joined[latest[mark]][1], end)
            else:
                latest[mark] = len(joined)
                joined.append((mark, start, end))
        closed = joined
    if BY_START:
        closed.sort(key=lambda span: span[1])
    return [(mark, start, end - start) for mark, start, end in closed] if LENGTHS else closed


# The generator of its calls.
def generate(rng, size):
    pieces = ["*", "*", "*", "_", "_", "_", "a", "go", "b", "up", " ", "  ", ".", "\\*", "\\_", "*a*", "_b_", "* ", "*_"]
    markup = ""
    while len(markup) < size:
        markup += rng.choice(pieces)
    return dict(markup=markup[:size])
