# A model wrote this function with switches, from examples/subjects.txt:188.
SUMMARY = (
    "Moves a search team over `grid`, a list of equally long rows in which '#' is rock and any other "
    'character is ground. The team starts at the top left cell, which begins with one search, and follows '
    '`moves`. The move letters N, S, W and E normally go one cell up, down, left and right, and '
    'characters that do not count as move letters are skipped. Unless a rule says otherwise, a move onto '
    'rock or off the grid is refused, and each arrival at a cell makes one search of it. Returns the rows '
    "with a number for each cell, normally its number of searches, and the team's final position, counted "
    'from 0.'
)
RULES = {
    'LOOKOUT': (
        'After an arrival, the next cell in the direction of the move gets one search if it is ground on the '
        'grid and has no search yet.'
    ),
    'PAUSE': 'A refused move makes one more search of the cell where the team stands.',
    'CLIMB': (
        'A move onto rock is allowed if the previous move had the same direction and was refused. Skipped '
        'characters are not moves.'
    ),
    'EXHAUSTED': 'A move onto a cell that has at least 2 searches is refused, whatever else applies.',
    'HURRY': (
        'An arrival at a cell that already has a search makes no search if the previous move, refused or not, '
        'had the same direction. The arrival still counts as one. Skipped characters are not moves.'
    ),
    'SLIDE': (
        'A move down that reaches ground goes on 1 more cell if that cell is ground on the grid and has no '
        'search yet. The team arrives only at the cell where the move ends.'
    ),
}
CHOICES = {
    'WRAP': (
        'On: The left and right edges of the grid are joined, so the first and last cells of a row are '
        'neighbours for all purposes. Off: The grid ends at its left and right edges.'
    ),
    'LOWER_CASE': (
        'On: The lower-case letters n, s, w and e count as the move letters N, S, W and E. Off: Lower-case '
        'letters in `moves` are skipped.'
    ),
    'MARK_ROCK': 'On: Rock without a search is shown as -1. Off: Rock without a search is shown as 0.',
    'XY': (
        'On: The final position is given as (column, row). Off: The final position is given as (row, column).'
    ),
}

def mark_searched_cells(moves: str, grid: list[str]) -> tuple[list[list[int]], tuple[int, int]]:
    if not grid or not grid[0]:
        return [[] for _ in grid], (0, 0)
    cells = {(row, column): char for row, line in enumerate(grid) for column, char in enumerate(line)}
    counts = dict.fromkeys(cells, 0)
    steps = {"N": (-1, 0), "S": (1, 0), "W": (0, -1), "E": (0, 1)}
    here = (0, 0)
    counts[here] = 1
    if CLIMB:
        blocked = None
    if HURRY:
        previous = None
    for move in (moves.upper() if LOWER_CASE else moves):
        if move not in steps:
            continue
        down, right = steps[move]
        target = (here[0] + down, (here[1] + right) % len(grid[0]) if WRAP else here[1] + right)
        allowed = cells.get(target, "#") != "#"
        if CLIMB:
            if move == blocked and target in cells:
                allowed = True
        if EXHAUSTED:
            if counts.get(target, 0) >= 2:
                allowed = False
        if CLIMB:
            blocked = None if allowed else move
        if HURRY:
            repeated, previous = move == previous, move
        if not allowed:
            if PAUSE:
                counts[here] += 1
            continue
        here = target
        if SLIDE:
            below = (here[0] + 1, here[1])
            if move == "S" and cells[here] != "#" and cells.get(below, "#") != "#" and not counts[below]:
                here = below
        counts[here] += 1
        if HURRY:
            if repeated and counts[here] > 1:
                counts[here] -= 1
        if LOOKOUT:
            ahead = (here[0] + down, (here[1] + right) % len(grid[0]) if WRAP else here[1] + right)
            if cells.get(ahead, "#") != "#" and not counts[ahead]:
                counts[ahead] = 1
    if MARK_ROCK:
        counts = {cell: -1 if cells[cell] == "#" and not count else count for cell, count in counts.items()}
    return [[counts[row, column] for column in range(len(line))] for row, line in enumerate(grid)], here[::-1] if XY else here


# The generator of its calls.
INPUTS = (
    '`moves` is a non-empty text of the letters N, S, W and E in either case, sometimes with spaces or '
    "commas, and `grid` is a non-empty list of equally long, non-empty texts of '#', '.', '~' and '^' "
    "whose top left character is not '#'."
)


def generate(rng, size):
    rows, columns = rng.randint(3, 4), rng.randint(3, 4)
    rocks = set(rng.sample(range(1, rows * columns), rng.randint(1, 3)))
    grid = [
        "".join("#" if row * columns + column in rocks else "." for column in range(columns)) for row in range(rows)
    ]
    moves = ""
    while len(moves) < size:
        moves += rng.choice("EEESSSWWNNes") * rng.choice([1, 1, 2])
    return dict(moves=moves[:size], grid=grid)


def generate_wide(rng, size):
    rows, columns = rng.choice([1, 2, 3, 4, 5, 6, 7, 9]), rng.choice([1, 2, 3, 4, 5, 6, 8, 10])
    ground = rng.choice([".", ".", "...~", "....~^"])
    grid = ["".join("#" if rng.random() < 0.15 else rng.choice(ground) for _ in range(columns)) for _ in range(rows)]
    grid[0] = rng.choice(ground) + grid[0][1:]
    legs = [rng.choice("EEESSSWWNN") * rng.choice([1, 1, 2, 2, 3, max(rows, columns) - 1 or 1]) for _ in range(size)]
    legs = [leg.lower() if rng.random() < 0.12 else leg for leg in legs]
    return dict(moves=rng.choice(["", "", " ", ",", ", "]).join(legs), grid=grid)
