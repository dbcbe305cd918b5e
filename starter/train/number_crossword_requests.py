# A model wrote this function with switches, from examples/subjects.txt:67.
SUMMARY = (
    'Decides requests (word, row, column, direction) one by one for an empty square crossword grid of '
    'side size, with rows and columns from 0. A non-empty word is accepted if it lies inside the grid '
    'and agrees with all letters already there, even if it adds none, and is then written in. Finally '
    'the distinct cells where accepted words start, as placed, are numbered from 1. Returns (word, clue '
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
        'A word is refused in a direction in which both of the last two accepted words run, as placed.'
    ),
    'TURN': (
        'A word refused in its given direction is tried once more in the other direction, from its given '
        'cell.'
    ),
    'SLIDE': (
        'In each try, a word that would run over the far edge is first moved back along its direction until '
        'it ends at that edge.'
    ),
}
CHOICES = {
    'BY_ROWS': 'On: Start cells are numbered row by row. Off: Start cells are numbered column by column.',
    'SEPARATE': (
        'On: Across and down words are numbered separately, each from 1. Off: Across and down words share '
        'one numbering.'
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
def generate(rng, size):
    words = ["at", "tat", "ate", "tea", "eat", "tee", "teat", "ta", "eta", "tate"]
    side = rng.choice([5, 5, 6])
    requests = []
    for _ in range(size):
        if requests and rng.random() < 0.22:
            word, row, column, direction = rng.choice(requests)
            requests.append((rng.choice([word[:2], word + "s"]), row, column, direction))
        else:
            requests.append((rng.choice(words), rng.randrange(side - 1), rng.randrange(side - 1), rng.choice(["across", "down"])))
    return dict(requests=requests, size=side)
