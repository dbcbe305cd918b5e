# A model wrote this function with switches, from examples/subjects.txt:188.
SUMMARY = (
    "Moves a search team over a grid of equally long rows, in which '#' is rock and any other character "
    'is ground. The team starts at the top left cell, which begins with one search, and follows moves: '
    'N, S, W and E go one cell up, down, left and right, and other characters are ignored. A move onto '
    'rock or off the grid is refused. Returns the number of searches of each cell, one being made on '
    "each arrival, and the team's final position."
)
RULES = {
    'LOOKOUT': (
        'After an arrival, the next cell in the direction of the move gets a search too if it is ground on '
        'the grid and has none yet.'
    ),
    'PAUSE': 'A refused move makes one more search of the team\'s own cell.',
    'CLIMB': (
        'A move onto rock is allowed if the previous move letter, with ignored characters skipped, was the '
        'same and was refused.'
    ),
    'EXHAUSTED': 'A move onto a cell that has at least 2 searches is refused, whatever else applies.',
    'HURRY': (
        'An arrival at a cell that already has a search makes no search if the previous move letter, '
        'refused or not and with ignored characters skipped, was the same; it is still an arrival.'
    ),
    'SLIDE': (
        'An S move that arrives on ground goes on 1 more cell if that is ground on the grid without a '
        'search; only the cell where it ends is an arrival.'
    ),
}
CHOICES = {
    'WRAP': (
        'On: The left and right edges of the grid are joined, for moving and looking alike. Off: The grid '
        'ends at its left and right edges.'
    ),
    'LOWER_CASE': 'On: Lower-case move letters count as upper case. Off: Lower-case letters are ignored.',
    'MARK_ROCK': 'On: Rock without a search is shown as -1. Off: Rock without a search is shown as 0.',
    'XY': (
        'On: The final position is given as (column, row). Off: The final position is given as (row, '
        'column).'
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
def generate(rng, size):
    rows, columns = rng.randint(3, 4), rng.randint(3, 4)
    rocks = set(rng.sample(range(1, rows * columns), rng.randint(1, 3)))
    grid = ["".join("#" if row * columns + column in rocks else "." for column in range(columns)) for row in range(rows)]
    moves = ""
    while len(moves) < size:
        moves += rng.choice("EEESSSWWNNes") * rng.choice([1, 1, 2])
    return dict(moves=moves[:size], grid=grid)
