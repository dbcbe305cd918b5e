# A model wrote this function with switches, from examples/subjects.txt:74.
SUMMARY = (
    "Matches falling `pieces`, given as widths, with the rows of a grid. `rows` gives each row's free cells, "
    'from the bottom row, number 0, upwards. The pieces are handled one by one. A piece can normally use '
    'every row with at least its width in free cells, and normally all of these are considered. One '
    'considered row is picked, and the piece takes up its width there. A row without free cells is cleared '
    'and takes no more, but row numbers never change. Returns (width, row, free cells left in it) for each '
    'piece, normally in the order handled, with (width, -1, 0) for a piece that finds no row.'
)
RULES = {
    'BLOCKED': 'A piece cannot use rows below the highest row that has exactly 1 free cell.',
    'ROTATE': (
        'A piece that finds no row stands on end and tries again, unless the piece handled directly before it '
        'stood on end. On end, a piece counts as width 1 for all purposes, but the result still shows its '
        'given width.'
    ),
    'EXACT': (
        'Of the rows that a piece can use, only those it would clear are considered, if there are any. This '
        'comes before any other preference among those rows.'
    ),
    'NO_SLIVER': (
        'Rows that a piece would leave with exactly 1 free cell are not considered, unless no other '
        'considered row would remain.'
    ),
    'MOVE_ON': (
        'As the last step before the pick, the row that took the most recently placed piece is set aside if '
        'another row is still considered.'
    ),
    'SHAKE': (
        'When a piece clears a row, the nearest row above it that has free cells, if there is one, gets 1 '
        'more free cell.'
    ),
}
CHOICES = {
    'TIGHTEST': (
        'On: The considered row with the fewest free cells is picked. Off: The considered row with the most '
        'free cells is picked.'
    ),
    'LOWEST': (
        'On: A tie between rows goes to the lowest row. Off: A tie between rows goes to the highest row.'
    ),
    'WIDE_FIRST': 'On: Pieces are handled from widest to narrowest. Off: Pieces are handled in input order.',
    'MISSES_LAST': (
        'On: Pieces that found no row are moved to the end of the result, keeping their order. Off: Pieces '
        'that found no row stay in the result in the order handled, among the others.'
    ),
}

def match_pieces_to_rows(pieces: list[int], rows: list[int]) -> list[tuple[int, int, int]]:
    free = list(rows)
    placed = []
    if ROTATE:
        rotated = False
    if MOVE_ON:
        previous = None
    for piece in (sorted(pieces, reverse=True) if WIDE_FIRST else pieces):
        reachable = [row for row, cells in enumerate(free) if cells > 0]
        if BLOCKED:
            floor = max((row for row in reachable if free[row] == 1), default=0)
            reachable = [row for row in reachable if row >= floor]
        width = piece
        options = [row for row in reachable if free[row] >= width]
        if ROTATE:
            rotated = not options and not rotated
            if rotated:
                width, options = 1, reachable
        if not options:
            placed.append((piece, -1, 0))
            continue
        if EXACT:
            options = [row for row in options if free[row] == width] or options
        if NO_SLIVER:
            options = [row for row in options if free[row] != width + 1] or options
        if MOVE_ON:
            options = [row for row in options if row != previous] or options
        chosen = min(options, key=lambda row: (free[row] if TIGHTEST else -free[row], row if LOWEST else -row))
        free[chosen] -= width
        placed.append((piece, chosen, free[chosen]))
        if MOVE_ON:
            previous = chosen
        if SHAKE:
            above = [row for row in range(chosen + 1, len(free)) if free[row]]
            if above and not free[chosen]:
                free[above[0]] += 1
    return sorted(placed, key=lambda entry: entry[1] < 0) if MISSES_LAST else placed


# The generator of its calls.
INPUTS = (
    '`pieces` is a non-empty list of whole numbers of at least 1, and `rows` is a non-empty list of whole '
    'numbers of at least 0, both in any order and possibly with repeats.'
)


def generate(rng, size):
    rows = [rng.choice([1, 2, 3, 3, 4, 4, 5, 6, 7]) for _ in range(rng.randint(3, 4) + size // 4)]
    return dict(pieces=[rng.choice([1, 2, 2, 3, 3, 4, 5]) for _ in range(size)], rows=rows)


def generate_wide(rng, size):
    widest = rng.choice([2, 4, 6, 8, 10, 15, 30])
    widths = [rng.randint(1, widest) for _ in range(rng.randint(2, 6))]
    rows = []
    for _ in range(rng.randint(1, 4 + size // 2)):
        cells = sum(rng.choice(widths) for _ in range(rng.choice([1, 1, 2, 3]))) + rng.choice([0, 0, 1])
        rows.append(rng.choice([cells] * 10 + [0, 1, rng.randint(1, 2 * widest)]))
    return dict(pieces=[rng.choice(widths) for _ in range(size)], rows=rows)
