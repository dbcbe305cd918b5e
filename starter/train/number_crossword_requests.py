# A model wrote this function with switches, from examples/subjects.txt:67.
SUMMARY = (
    'Decides `requests` (word, row, column, direction) one by one for an empty square crossword grid of '
    'side `size`, with rows and columns counted from 0. A word is tried from its given cell in its given '
    'direction, unless a rule says otherwise. A non-empty word is normally accepted and written in if it '
    'lies inside the grid and agrees with all letters already there, even if it adds none. Finally the '
    'distinct cells where accepted words start, as placed, are numbered from 1. Returns (word, clue '
    'number) for each request in the order handled, with 0 for a refused one.'
)
RULES = {
    'NO_REPEAT': 'A word that has been accepted already is refused.',
    'NO_OVERLAP': (
        'A word is refused in a place where it shares a cell with an accepted word of the same direction.'
    ),
    'CLEAR_ENDS': (
        'A word is refused in a place where the cell directly before or after it, in its direction, holds a '
        'letter.'
    ),
    'ALTERNATE': (
        'A word is refused in a direction if the last two accepted words were both placed in that direction.'
    ),
    'TURN': (
        'A word refused in its given direction is tried once more in the other direction, from its given '
        'cell.'
    ),
    'SLIDE': (
        'Whenever a word is tried and would run over the right or bottom edge, it is first moved back along '
        'its direction until it ends at that edge.'
    ),
}
CHOICES = {
    'BY_ROWS': 'On: Start cells are numbered row by row. Off: Start cells are numbered column by column.',
    'SEPARATE': (
        'On: Words placed across and words placed down are numbered separately, each from 1. Off: Words '
        'placed across and words placed down share one numbering.'
    ),
    'LONG_FIRST': (
        'On: Requests are handled from longest word to shortest, in list order on ties. Off: Requests are '
        'handled in list order.'
    ),
    'FROM_END': (
        'On: The request list is reversed before anything else. Off: The request list is not reversed.'
    ),
}

from typing import Literal


def number_crossword_requests(requests: list[tuple[str, int, int, Literal["across", "down"]]], size: int) -> list[tuple[str, int]]:
    if FROM_END:
        requests = requests[::-1]
    if LONG_FIRST:
        requests = sorted(requests, key=lambda request: -len(request[0]))
    grid = {}
    accepted = {}
    if NO_OVERLAP:
        covered = set()
    for index, (word, row, column, direction) in enumerate(requests):
        if NO_REPEAT:
            if any(requests[other][0] == word for other in accepted):
                continue
        given = direction == "across"
        for across in ([given, not given] if TURN else [given]):
            dy, dx = (0, 1) if across else (1, 0)
            y, x = row, column
            if SLIDE:
                excess = max(0, (x if across else y) + len(word) - size)
                y, x = y - dy * excess, x - dx * excess
            cells = [(y + dy * i, x + dx * i) for i in range(len(word))]
            if not word or any(min(cell) < 0 or max(cell) >= size or grid.get(cell, letter) != letter for cell, letter in zip(cells, word)):
                continue
            if NO_OVERLAP:
                if any((cell, across) in covered for cell in cells):
                    continue
            if CLEAR_ENDS:
                if (y - dy, x - dx) in grid or (y + dy * len(word), x + dx * len(word)) in grid:
                    continue
            if ALTERNATE:
                if [way for _, way in accepted.values()][-2:] == [across, across]:
                    continue
            grid.update(zip(cells, word))
            if NO_OVERLAP:
                covered.update((cell, across) for cell in cells)
            accepted[index] = ((y, x) if BY_ROWS else (x, y), across)
            break
    numbers = {}
    for index, (start, across) in accepted.items():
        starts = {cell for cell, way in accepted.values() if way == across} if SEPARATE else {cell for cell, _ in accepted.values()}
        numbers[index] = sorted(starts).index(start) + 1
    return [(request[0], numbers.get(index, 0)) for index, request in enumerate(requests)]


# The generator of its calls.
INPUTS = (
    "`requests` is a non-empty list of (word, row, column, 'across' or 'down'), where a word has at least "
    '2 lower-case letters, may repeat and may be too long for the grid, and row and column run from 0 to '
    '`size` - 1; `size` is a whole number of at least 2.'
)


def generate(rng, size):
    families = [["at", "ate"], ["tea", "teas"], ["eat", "eats"], ["sea", "seat"], ["tee", "teen"], ["as", "ask"]]
    side = rng.choice([5, 5, 6])
    requests = []
    for _ in range(size):
        if requests and rng.random() < 0.22:
            word, row, column, direction = rng.choice(requests)
            family = next(family for family in families if word in family)
            requests.append((family[family[0] == word], row, column, direction))
        else:
            row, column = rng.randrange(side - 1), rng.randrange(side - 1)
            requests.append((rng.choice(rng.choice(families)), row, column, rng.choice(["across", "down"])))
    return dict(requests=requests, size=side)


def generate_wide(rng, size):
    side = rng.choice([2, 3, 4, 7, 7, 8, 9, 10, 11, 13, 15])
    pool = "on one stone stones to ton tonight no note notebook rain train restrain in inn inner so son lemonade"
    words = [word for word in pool.split() if len(word) <= side + 1]
    requests = []
    for _ in range(size):
        word, direction = rng.choice(words), rng.choice(["across", "down"])
        row, column = rng.randrange(side), rng.randrange(side)
        if requests and rng.random() < 0.5:
            other, row, column, way = rng.choice(requests)
            offset = rng.choice([0, 0, rng.randrange(len(other)), len(other)])
            row, column = (row, column + offset) if way == "across" else (row + offset, column)
            word = rng.choice([word for word in words if word[0] == other[offset:offset + 1]] or words)
        requests.append((word, min(row, side - 1), min(column, side - 1), direction))
    return dict(requests=requests, size=side)
