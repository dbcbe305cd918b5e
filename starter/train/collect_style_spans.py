# A model wrote this function with switches, from examples/subjects.txt:137.
SUMMARY = (
    'Collects the spans of style in `markup`, reading it character by character while counting a text '
    "position. '*' and '_' are marks, and all other characters are ordinary. Normally an ordinary "
    'character moves the position on by 1 and a mark does not. A mark normally closes the open span of '
    'its kind at the current position, or opens one there if there is none. Spans still open at the end '
    'are closed there, in order of opening. Returns a list of spans, each as (mark, start, a number that '
    'tells how far it reaches).'
)
RULES = {
    'ESCAPE': (
        'A backslash does not move the position. The character after it, whatever it is, counts as a plain '
        'letter: it moves the position by 1 and has no other effect.'
    ),
    'FLANK': 'A mark that would open a span is an ordinary character if a space follows it directly.',
    'NEST': (
        'When a mark closes a span and an open span of the other kind was opened later, that later span is '
        'closed first, at the same position.'
    ),
    'SQUEEZE': 'A space does not move the position if the last character that moved it counted as a space.',
    'SENTENCE': 'A full stop, after moving the position, closes all open spans in order of opening.',
    'JOIN': (
        'Once all spans are closed and any to be dropped are gone, the spans are listed in order of closing, '
        'before any sorting. A span that starts at most 1 after the end of the latest listed span of its kind '
        'gets no entry. It extends that entry to its own end, and the entry keeps its place.'
    ),
}
CHOICES = {
    'KEEP_EMPTY': (
        'On: A span that ends where it starts is kept. Off: A span that ends where it starts is dropped '
        'before anything else is done with it.'
    ),
    'LENGTHS': (
        'On: The third item of each returned span is its length, the end minus the start. Off: The third item '
        'of each returned span is its end.'
    ),
    'BY_START': (
        'On: The spans are returned by rising start, in order of closing on ties. Off: The spans are returned '
        'in order of closing.'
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
INPUTS = (
    '`markup` is a non-empty text of words in any case, numbers, single or repeated spaces, the '
    "punctuation '.', ',' and '!', the characters '*' and '_', which need not be balanced, and "
    "backslashes, each directly before a '*', '_' or '.'."
)


def draw(rng, size, words, gaps):
    tidy = ["A", "A", "*A*", "*A*", "_A_", "_A_", "*A B*", "_A B_", "**A**", "*A* *B*", "_A._", "*A. B*", "*A _B_*"]
    untidy = ["*A_B*", "_*A_*", "*A", "A_B", "2 * 3", "* A", "A\\_B", "*A\\**", "__A__"]
    pieces = []
    while size > 0:
        forms = [form for form in (tidy if rng.random() < 0.62 else untidy) if size > 1 or "B" not in form]
        form = rng.choice(forms)
        first, second = rng.sample(words, 2)
        pieces += [form.replace("A", "{0}").replace("B", "{1}").format(first, second), rng.choice(gaps)]
        size -= 2 if "B" in form else 1
    return "".join(pieces[:-1])


def generate(rng, size):
    return dict(markup=draw(rng, size, ["go", "now", "tea", "hot", "new", "sale", "stop", "we"], [" "] * 4 + ["  "]))


def generate_wide(rng, size):
    pool = ["Warning", "read", "the", "manual", "before", "installation", "NEVER", "Monday", "deadline", "please",
            "important", "2024", "150", "page", "Dr\\. Lee", "thanks"]
    gaps = [" "] * 8 + ["  ", "  ", "    ", ". ", ".  ", ", ", "! "]
    return dict(markup=draw(rng, size, rng.sample(pool, 8), gaps) + rng.choice(["", "", ".", "!"]))
