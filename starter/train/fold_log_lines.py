# A model wrote this function with switches, from examples/subjects.txt:150.
SUMMARY = (
    'Folds log lines (time, source, text), given in time order, into rows. A line is folded into the '
    'last row if it has the same source and text and is close in time, judged by window; otherwise it '
    'starts a new row at the end. Returns (time, source, text, number of lines) for each row.'
)
RULES = {
    'INHERIT': (
        'Before anything else, a line with an empty source takes the source of the line before it, as '
        'filled in, if there is one.'
    ),
    'DITTO': (
        'A line with an empty text takes the latest non-empty text of its source, as filled in, if there is '
        'one.'
    ),
    'DIGITS': (
        'Digits at the end of texts are ignored when they are compared; a row keeps the text of its first '
        'line.'
    ),
    'LOOK_BACK': (
        'A line that cannot be folded into the last row is tried against the row before it under the same '
        'conditions; the rows keep their order.'
    ),
    'GROW': 'A row\'s window is 1 greater for each line beyond the first that it holds, up to 2 greater.',
    'DUPLICATE': (
        'A line that, as filled in, equals the line directly before it in time, source and text is dropped.'
    ),
}
CHOICES = {
    'FROM_LAST': (
        "On: Closeness is measured from the row's last line. Off: Closeness is measured from the row's "
        'first line.'
    ),
    'INCLUSIVE': (
        'On: A distance equal to the window is close. Off: Only a distance below the window is close.'
    ),
    'SHOW_LAST': 'On: A row shows the time of its last line. Off: A row shows the time of its first line.',
    'FREQUENT_FIRST': (
        'On: The rows are finally sorted by falling number of lines, keeping their order on ties. Off: The '
        'rows stay in order of starting.'
    ),
}

from string import digits


def fold_log_lines(lines: list[tuple[int, str, str]], window: int) -> list[tuple[int, str, str, int]]:
    rows = []
    if INHERIT:
        last_source = ""
    if DITTO:
        last_text = {}
    if DUPLICATE:
        previous = None
    for time, source, text in lines:
        if INHERIT:
            source = last_source = source or last_source
        if DITTO:
            text = last_text[source] = text or last_text.get(source, "")
        if DUPLICATE:
            if (time, source, text) == previous:
                continue
            previous = (time, source, text)
        for times, owner, shown in (reversed(rows[-2:]) if LOOK_BACK else rows[-1:]):
            same = shown.rstrip(digits) == text.rstrip(digits) if DIGITS else shown == text
            distance = time - (times[-1] if FROM_LAST else times[0])
            if GROW:
                distance -= min(2, len(times) - 1)
            if owner == source and same and (distance <= window if INCLUSIVE else distance < window):
                times.append(time)
                break
        else:
            rows.append(([time], source, text))
    if FREQUENT_FIRST:
        rows.sort(key=lambda row: -len(row[0]))
    return [(times[-1] if SHOW_LAST else times[0], source, text, len(times)) for times, source, text in rows]


# The generator of its calls.
def generate(rng, size):
    first, second = rng.sample(["db", "web", "api"], 2)
    window = rng.randint(2, 4)
    time = rng.randint(0, 9)
    lines = []
    for _ in range(size):
        time += rng.choice([0, 0, 1, 1, 1, window - 1, window, window + 1])
        lines.append((time, rng.choice([first] * 6 + [second, ""]), rng.choice(["try1"] * 5 + ["try2", "up", ""])))
    return dict(lines=lines, window=window)
