# A model wrote this function with switches, from examples/subjects.txt:150.
SUMMARY = (
    'Folds log `lines` (time, source, text), given in time order, into rows. Normally a line is folded '
    'into the last row if it has the same source and text and is close in time, and otherwise starts a '
    "new row at the end. Closeness compares the distance in time with the row's window, which is "
    'normally `window`. Returns (time shown, source, text, number of lines) for each row.'
)
RULES = {
    'INHERIT': (
        'Before anything else, a line with an empty source takes the latest non-empty source before it, if '
        'there is one.'
    ),
    'DITTO': (
        'Before it is compared with anything, a line with an empty text takes the latest non-empty text from '
        'the same source, if there is one. A source that is still empty counts as a source of its own.'
    ),
    'DIGITS': (
        'Digits at the end of texts are ignored when a line is compared with a row. A row keeps the text of '
        'its first line.'
    ),
    'LOOK_BACK': (
        'A line that cannot be folded into the last row is tried against the second-to-last row under the '
        'same conditions. The rows keep their order.'
    ),
    'GROW': "A row's window is 1 greater for each line beyond the first that it holds, up to 2 greater.",
    'DUPLICATE': (
        'A line is dropped if its time, source and text are exactly those of the line directly before it. If '
        'a rule fills in empty fields, the lines are compared after that.'
    ),
}
CHOICES = {
    'FROM_LAST': (
        "On: Closeness is measured from the row's last line. Off: Closeness is measured from the row's first "
        'line.'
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
INPUTS = (
    '`lines` is a non-empty list of triples of a whole number of at least 0, a lower-case word and a '
    'text of lower-case letters, digits and spaces, sorted by the number, where the word and the text '
    'may be empty and whole triples may repeat, and `window` is a whole number of at least 1.'
)


def generate(rng, size):
    first, second = rng.sample(["db", "web", "api"], 2)
    window = rng.randint(2, 4)
    time = rng.randint(0, 9)
    lines = []
    for _ in range(size):
        time += rng.choice([0, 0, 1, 1, 1, window - 1, window, window + 1])
        source = rng.choice([first] * 6 + [second, ""])
        lines.append((time, source, rng.choice(["try 1"] * 5 + ["try 2", "up", ""])))
    return dict(lines=lines, window=window)


def generate_wide(rng, size):
    names = ["auth", "cron", "kernel", "mail", "nginx", "scheduler", "cache", "ui", "billing", "worker"]
    sources = rng.sample(names, rng.randint(1, 4))
    sources += sources[:1] * 6 + [""]
    pool = ["timeout", "disk full", "retry {}", "error {}", "job {} done", "connection lost", "slow query",
            "login user{}", "port {} closed", "restarted", "exit code {}", "lost node{}"]
    forms = rng.sample(pool, rng.randint(1, 4))
    forms += forms[:1] * 5 + [""]
    numbers = rng.sample([0, 3, 7, 12, 80, 404, 503, 8080], 2)
    window = rng.choice([1, 2, 5, 6, 8, 10, 15, 30, 60])
    time = rng.choice([0, rng.randint(1, 100), rng.randint(100, 9000)])
    lines = []
    for _ in range(size):
        lines.append((time, rng.choice(sources), rng.choice(forms).format(rng.choice(numbers + numbers[:1]))))
        time += rng.choice([0, 0, 1, 1, window // 3, window // 2, window - 1, window, window + 1, window + 2])
    return dict(lines=lines, window=window)
