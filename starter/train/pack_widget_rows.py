# A model wrote this function with switches, from examples/subjects.txt:173.
SUMMARY = (
    'Packs widgets (kind, width) into rows of columns cells (at least 1); widths are at least 1, and a '
    'wider widget is cut to columns. Each row begins with the first waiting widget. Then, again and '
    'again, one of the first window waiting widgets that fits the rest of the row is added, until none '
    'can be. Returns the rows as lists of (kind, width).'
)
RULES = {
    'GUTTER': (
        'A widget added directly after one of another kind needs, and uses up, 1 more cell; this counts for '
        'fitting and for filling a row, but not for its shown width or when widths are compared.'
    ),
    'KEEP_ORDER': 'A widget cannot be added while an earlier widget of its kind is waiting.',
    'EXACT': (
        'Of the widgets that can be added, only those that would fill the row exactly are considered, if '
        'there are any; this comes before any other preference.'
    ),
    'SAME_KIND': (
        "Just before the pick, only the considered widgets of the same kind as the row's last widget "
        'remain, if there are any.'
    ),
    'STRETCH': 'If a finished row has exactly 1 free cell, its last widget is made 1 wider.',
    'NEW_LEAD': (
        'A row after the first begins instead with the earliest of the first window waiting widgets whose '
        'kind differs from that of the widget placed first in the previous row, if there is one.'
    ),
}
CHOICES = {
    'WIDEST': 'On: The widest considered widget is picked. Off: The narrowest considered widget is picked.',
    'EARLIEST': (
        'On: Of equally wide widgets the earliest waiting is picked. Off: Of equally wide widgets the '
        'latest waiting is picked.'
    ),
    'SNAKE': (
        'On: Every second row, starting with the second, is returned reversed. Off: All rows are returned '
        'in order of adding.'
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
def generate(rng, size):
    kinds = rng.sample(["map", "kpi", "list", "plot", "note"], rng.randint(3, 4))
    widgets = [(rng.choice(kinds), rng.choice([1, 1, 2, 2, 2, 3, 3, 3, 4, 5, 9])) for _ in range(size)]
    return dict(widgets=widgets, columns=rng.randint(6, 8), window=rng.randint(3, 4))
