# A model wrote this function with switches, from examples/subjects.txt:99.
SUMMARY = (
    'Cuts the wanted `lengths` one by one from a `rack`. The rack is a table whose rows are shelves and '
    'whose cells hold the length of a board, or 0 if empty. All boards that are long enough are '
    'considered, unless a rule narrows them down, and the shortest of them is cut. The offcut normally '
    "stays in the board's cell. An offcut that is too short compared with `shortest` is thrown away, "
    'leaving 0. Returns for each length the (row, column), from 0, of the board used, or None if there '
    'was none, and the final rack.'
)
RULES = {
    'KERF': (
        'A cut that does not use up a board exactly makes the offcut 1 shorter, before it is compared with '
        '`shortest`. A board as long as the wanted length is still long enough.'
    ),
    'SAME_SHELF': (
        'Only the long enough boards on the shelf of the most recent cut are considered, if there are any. '
        'This comes before any other narrowing.'
    ),
    'NO_WASTE': (
        'As the last narrowing, boards longer than the wanted length that would leave no offcut to keep are '
        'not considered, unless none would remain.'
    ),
    'DROP': (
        'Straight after a cut, a kept offcut moves once to the cell directly below it, if that exists and is '
        'empty. The cell reported is the one in which it was cut.'
    ),
    'CLOSE_UP': (
        "As the last step of a cut, if the board's cell has ended up empty for any reason, the cells to its "
        "right move one to the left. The shelf's last cell becomes 0. Other empty cells are not closed up."
    ),
    'GLUE': (
        'When no board is long enough, the first two side-by-side boards in reading order that add up to at '
        'least the wanted length are joined, if there are any. The joined board lies in the left cell, the '
        'right cell becomes 0, and the length is cut from the joined board.'
    ),
}
CHOICES = {
    'KEEP_EQUAL': (
        'On: An offcut must be at least as long as `shortest` to be kept. Off: An offcut must be longer than '
        '`shortest` to be kept.'
    ),
    'TOP_TIES': (
        'On: Among equally short boards in different rows the topmost row wins. Off: Among equally short '
        'boards in different rows the bottommost row wins.'
    ),
    'LEFT_TIES': (
        'On: Among equally short boards in one row the leftmost wins. Off: Among equally short boards in one '
        'row the rightmost wins.'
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
INPUTS = (
    '`lengths` is a non-empty list of whole numbers of at least 1, `rack` is a non-empty list of equally '
    'long non-empty lists of whole numbers of at least 0, and `shortest` is a whole number of at least '
    '1; numbers may repeat and are in no particular order.'
)


def generate(rng, size):
    width = rng.randint(3, 4)
    rack = [[rng.choice([0, 0, 4, 6, 6, 8, 8]) for _ in range(width)] for _ in range(rng.randint(2, 3))]
    lengths = [rng.choice([1, 2, 2, 3, 3, 4, 5, 6, 9]) for _ in range(size)]
    return {"lengths": lengths, "rack": rack, "shortest": rng.randint(2, 3)}


def generate_wide(rng, size):
    top = rng.choice([5, 10, 12, 20, 36, 96, 240])
    boards = [0, 0, top, top, top // 2, rng.randint(1, top), rng.randint(top // 2, top)]
    width = rng.randint(1, 7)
    rack = [[rng.choice(boards) for _ in range(width)] for _ in range(rng.randint(1, 6))]
    shortest = rng.randint(1, top // 3 + 1)
    wanted = [top // 2, top - shortest, top - shortest - 1, rng.randint(top, top * 3 // 2)]
    wanted += [rng.randint(1, top * 2 // 3) for _ in range(5)]
    return {"lengths": [rng.choice(wanted) for _ in range(size)], "rack": rack, "shortest": shortest}
