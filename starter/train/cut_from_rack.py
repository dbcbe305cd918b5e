# A model wrote this function with switches, from examples/subjects.txt:99.
SUMMARY = (
    'Cuts the wanted lengths, in order, from a rack: a table whose rows are shelves and whose cells '
    'hold the length of a board, or 0 if empty. Each length is cut from the shortest considered board '
    "that is long enough, and the offcut stays in the board's cell. An offcut that is too short, as "
    'measured by shortest, is thrown away, leaving 0. Returns the (row, column), from 0, of the board '
    'used for each length, or None if there was none, and the final rack.'
)
RULES = {
    'KERF': (
        'A cut that does not use a board exactly takes 1 more off the offcut, before it is judged too '
        'short; a board as long as the wanted length is still long enough.'
    ),
    'SAME_SHELF': (
        'Only long enough boards on the shelf of the most recent cut are considered, if there are any; this '
        'is the first narrowing.'
    ),
    'NO_WASTE': (
        'Boards longer than the wanted length whose offcut would be thrown away are not considered, unless '
        'no others remain; this is the last narrowing.'
    ),
    'DROP': (
        'A kept offcut moves once to the cell directly below it, if that exists and is empty, before its '
        'shelf closes up; the cell reported is the one it was cut in.'
    ),
    'CLOSE_UP': (
        'When the cell of the board just cut ends up empty, also because its offcut moved down, the cells '
        "to its right move one to the left and the shelf's last cell becomes 0; other empty cells are not "
        'closed up.'
    ),
    'GLUE': (
        'When a length finds no board, the first two side-by-side non-empty cells in reading order whose '
        'sum is at least that length are joined in the left cell, leaving 0 in the right one, and the '
        'length is cut from this board.'
    ),
}
CHOICES = {
    'KEEP_EQUAL': (
        'On: An offcut equal to shortest is kept. Off: An offcut must be longer than shortest to be kept.'
    ),
    'TOP_TIES': (
        'On: Among equally short boards the topmost row wins. Off: Among equally short boards the '
        'bottommost row wins.'
    ),
    'LEFT_TIES': (
        'On: Among equally short boards in one row the leftmost wins. Off: Among equally short boards in '
        'one row the rightmost wins.'
    ),
    'LONG_FIRST': (
        'On: The lengths are first sorted from longest to shortest, and reported in that order. Off: The '
        'lengths are cut and reported in input order.'
    ),
}

from typing import Optional


def cut_from_rack(lengths: list[int], rack: list[list[int]], shortest: int) -> tuple[list[Optional[tuple[int, int]]], list[list[int]]]:
    shelves = [list(shelf) for shelf in rack]
    used = []
    for length in (sorted(lengths, reverse=True) if LONG_FIRST else lengths):
        boards = {(r, c): board for r, shelf in enumerate(shelves) for c, board in enumerate(shelf) if board >= length}
        if GLUE:
            if not boards:
                pairs = [(r, c) for r, shelf in enumerate(shelves) for c in range(len(shelf) - 1) if shelf[c] and shelf[c + 1] and shelf[c] + shelf[c + 1] >= length]
                if pairs:
                    r, c = pairs[0]
                    boards[r, c] = shelves[r][c] + shelves[r][c + 1]
                    shelves[r][c + 1] = 0
        if not boards:
            used.append(None)
            continue
        offcuts = {cell: board - length for cell, board in boards.items()}
        if KERF:
            offcuts = {cell: max(0, rest - 1) for cell, rest in offcuts.items()}
        offcuts = {cell: rest if (rest >= shortest if KEEP_EQUAL else rest > shortest) else 0 for cell, rest in offcuts.items()}
        options = list(boards)
        if SAME_SHELF:
            if any(used):
                latest = [cell for cell in used if cell][-1][0]
                options = [cell for cell in options if cell[0] == latest] or options
        if NO_WASTE:
            options = [cell for cell in options if offcuts[cell] or boards[cell] == length] or options
        row, column = min(options, key=lambda cell: (boards[cell], cell[0] if TOP_TIES else -cell[0], cell[1] if LEFT_TIES else -cell[1]))
        shelves[row][column] = offcuts[row, column]
        if DROP:
            if row + 1 < len(shelves) and column < len(shelves[row + 1]) and not shelves[row + 1][column]:
                shelves[row + 1][column], shelves[row][column] = shelves[row][column], 0
        if CLOSE_UP:
            if not shelves[row][column]:
                shelves[row].append(shelves[row].pop(column))
        used.append((row, column))
    return used, shelves


# The generator of its calls.
def generate(rng, size):
    width = rng.randint(3, 4)
    rack = [[rng.choice([0, 0, 4, 6, 6, 8, 8]) for _ in range(width)] for _ in range(rng.randint(2, 3))]
    lengths = [rng.choice([1, 2, 2, 3, 3, 4, 5, 6, 9]) for _ in range(size)]
    return {"lengths": lengths, "rack": rack, "shortest": rng.randint(2, 3)}
