# A model wrote this function with switches, from examples/subjects.txt:173.
SUMMARY = (
    'Packs `widgets` (kind, width) into rows of `columns` cells. A widget wider than `columns` is first '
    'cut to that width. The widgets wait in line, and each row normally begins with the first waiting '
    'widget. After that, a widget can normally be added if it is among the first `window` waiting '
    'widgets and fits the rest of the row. All that can be added are considered, unless a rule narrows '
    'them down, and one is picked by its width and added. This repeats until none can be added. Returns '
    'the rows as lists of (kind, width).'
)
RULES = {
    'GUTTER': (
        'A widget added directly after one of another kind in its row needs and uses up 1 more cell. That '
        "cell counts for fitting and for filling the row, but not for the widget's shown width or when "
        'widths are compared.'
    ),
    'KEEP_ORDER': 'A widget cannot be added to a row while an earlier widget of its kind is waiting.',
    'EXACT': (
        'Of the widgets that can be added, only those that would fill the row exactly are considered, if '
        'there are any. This comes before any other narrowing.'
    ),
    'SAME_KIND': (
        "As the last narrowing before a pick, only widgets of the same kind as the row's last widget stay "
        'considered, unless none would remain.'
    ),
    'STRETCH': 'If a finished row has exactly 1 free cell, the widget placed last in it is made 1 wider.',
    'NEW_LEAD': (
        'A row after the first begins with the earliest waiting widget whose kind differs from that of the '
        'widget placed first in the previous row. This holds only if there is one among the first `window` '
        'waiting widgets.'
    ),
}
CHOICES = {
    'WIDEST': 'On: The widest considered widget is picked. Off: The narrowest considered widget is picked.',
    'EARLIEST': (
        'On: Of equally wide considered widgets the earliest waiting is picked. Off: Of equally wide '
        'considered widgets the latest waiting is picked.'
    ),
    'SNAKE': (
        'On: Every second row, starting with the second, is returned with its widgets reversed. Off: Every '
        'row is returned with its widgets in the order placed.'
    ),
    'FROM_END': 'On: The widget list is reversed before anything else. Off: The widget list is not reversed.',
}

def pack_widget_rows(widgets: list[tuple[str, int]], columns: int, window: int) -> list[list[tuple[str, int]]]:
    waiting = [(kind, min(width, columns)) for kind, width in (widgets[::-1] if FROM_END else widgets)]
    rows = []
    while waiting:
        lead = 0
        if NEW_LEAD:
            if rows:
                lead = next((i for i, (kind, _) in enumerate(waiting[:window]) if kind != rows[-1][0][0]), 0)
        row = [waiting.pop(lead)]
        free = columns - row[0][1]
        while True:
            needs = [width + (kind != row[-1][0]) if GUTTER else width for kind, width in waiting[:window]]
            options = [i for i, need in enumerate(needs) if need <= free]
            if KEEP_ORDER:
                options = [i for i in options if all(kind != waiting[i][0] for kind, _ in waiting[:i])]
            if not options:
                break
            if EXACT:
                options = [i for i in options if needs[i] == free] or options
            if SAME_KIND:
                options = [i for i in options if waiting[i][0] == row[-1][0]] or options
            chosen = min(options, key=lambda i: (-waiting[i][1] if WIDEST else waiting[i][1], i if EARLIEST else -i))
            free -= needs[chosen]
            row.append(waiting.pop(chosen))
        if STRETCH:
            if free == 1:
                row[-1] = (row[-1][0], row[-1][1] + 1)
        rows.append(row)
    return [row[::-1] if i % 2 else row for i, row in enumerate(rows)] if SNAKE else rows


# The generator of its calls.
INPUTS = (
    '`widgets` is a non-empty list of pairs of a lower-case word, which may repeat, and a whole number '
    'of at least 1, which may exceed `columns`, and `columns` and `window` are whole numbers of at least '
    '1.'
)


def generate(rng, size):
    kinds = rng.sample(["map", "kpi", "list", "plot", "note"], rng.randint(3, 4))
    widgets = [(rng.choice(kinds), rng.choice([1, 1, 2, 2, 2, 3, 3, 3, 4, 5, 9])) for _ in range(size)]
    return dict(widgets=widgets, columns=rng.randint(6, 8), window=rng.randint(3, 4))


def generate_wide(rng, size):
    words = ["chart", "table", "gauge", "calendar", "clock", "feed", "weather", "histogram", "ad", "timeline", "video"]
    kinds = rng.sample(words, rng.randint(2, 7))
    columns = rng.choice([1, 2, 3, 4, 5, 9, 10, 12, 12, 12, 16, 16, 24, 24, 36])
    widths = [1, 2] + [rng.randint(1, columns // 2 + 1) for _ in range(5)]
    widths = widths * 2 + [rng.randint(1, columns), columns + rng.randint(0, 4)]
    widgets = [(rng.choice(kinds), rng.choice(widths)) for _ in range(size)]
    return dict(widgets=widgets, columns=columns, window=rng.randint(1, 5 + size // 4))
