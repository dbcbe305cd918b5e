# A model wrote this function with switches, from examples/subjects.txt:73.
SUMMARY = (
    'Pushes a `row` of tiles (colour, value), where value 0 is an empty cell, towards one end. Starting from '
    'that end, each tile slides up to the last settled tile. Normally the two merge into one tile worth '
    'their sum if their values are equal and the sum is within `limit`. A tile that does not merge settles '
    'behind the other. A tile made by a merge normally does not merge again. Returns a dict that gives, for '
    'each colour that is left, its tiles as (position, value). Positions count the final tiles from 0 at the '
    'end pushed to, and the colours are in order of their first position.'
)
RULES = {
    'CHAIN': (
        'A tile just made by a merge at once tries to merge with the settled tile before it, even one made '
        'by a merge, and so on. It uses its new colour and value, and the usual tests of value and `limit` '
        'apply.'
    ),
    'MOMENTUM': (
        'A tile that directly follows an empty cell of `row`, counting from the end pushed to, may merge '
        'even with a settled tile that was made by a merge.'
    ),
    'KIN': (
        'Values that differ by exactly 1 are as good as equal values for a merge of two tiles of the same '
        'colour.'
    ),
    'BONUS': (
        'A merge of two tiles of the same colour adds 1 to the sum, after the sum is checked against '
        '`limit`.'
    ),
    'POP': (
        'A tile made by a merge is removed, leaving no gap, if it is worth more than half of `limit`. This '
        'is checked once the sliding tile has made all its merges.'
    ),
    'DYE': (
        'A tile that settles without merging takes the colour of the last settled tile if that was made by a '
        'merge and has a greater value.'
    ),
}
CHOICES = {
    'TO_START': 'On: The row is pushed towards its start. Off: The row is pushed towards its end.',
    'FRONT_COLOUR': (
        'On: A merged tile has the colour of the tile nearer the end pushed to. Off: A merged tile has the '
        'colour of the tile that slid into the other.'
    ),
    'INCLUSIVE': (
        'On: A sum is within `limit` if it is at most `limit`. Off: A sum is within `limit` only if it is '
        'below `limit`.'
    ),
    'BIG_FIRST': (
        "On: A colour's tiles are listed by falling value, by position on ties. Off: A colour's tiles are "
        'listed by position.'
    ),
}

def summarize_pushed_row(row: list[tuple[str, int]], limit: int) -> dict[str, list[tuple[int, int]]]:
    settled = []
    if MOMENTUM:
        gap = False
    for colour, value in (row if TO_START else row[::-1]):
        if MOMENTUM:
            fast, gap = gap, not value
        if not value:
            continue
        merged = False
        while settled:
            other, amount, locked = settled[-1]
            if MOMENTUM:
                locked = locked and not fast
            if CHAIN:
                locked = locked and not merged
            fits = amount == value
            if KIN:
                fits = fits or (other == colour and abs(amount - value) == 1)
            if locked or not fits or (amount + value > limit if INCLUSIVE else amount + value >= limit):
                break
            settled.pop()
            value += amount
            if BONUS:
                if other == colour:
                    value += 1
            if FRONT_COLOUR:
                colour = other
            merged = True
            if not CHAIN:
                break
        if POP:
            if merged and 2 * value > limit:
                continue
        if DYE:
            if not merged and settled and settled[-1][2] and settled[-1][1] > value:
                colour = settled[-1][0]
        settled.append((colour, value, merged))
    groups = {}
    for position, (colour, value, _) in enumerate(settled):
        groups.setdefault(colour, []).append((position, value))
    if BIG_FIRST:
        for tiles in groups.values():
            tiles.sort(key=lambda tile: -tile[1])
    return groups


# The generator of its calls.
INPUTS = (
    "`row` is a non-empty list of pairs, each either ('', 0) or a lower-case word and a whole number of at "
    'least 1, which may exceed `limit`, and `limit` is a whole number of at least 2.'
)


def generate(rng, size):
    colours = rng.sample(["red", "blue", "gold"], rng.choice([2, 2, 3]))
    values = []
    while len(values) < size:
        values += rng.choice([[0], [1], [1], [2], [2], [3], [4], [1, 1], [2, 2], [1, 1, 0, 2], [2, 0, 1, 1]])
    row = [(rng.choice(colours) if value else "", value) for value in values[:size]]
    return dict(row=row, limit=rng.choice([4, 4, 6, 6, 8]))


def generate_wide(rng, size):
    pool = ["green", "white", "purple", "orange", "turquoise", "black", "pink", "silver", "tan"]
    colours = rng.sample(pool, rng.choice([1, 2, 2, 3, 4, 5]))
    unit = rng.choice([1, 1, 1, 2, 3, 4, 5, 8, 16, 64])
    values = []
    while len(values) < size:
        low = unit * rng.choice([1, 1, 1, 2, 2, 3, 4])
        pieces = [[0], [low], [low], [2 * low], [low, low], [low, low + 1]]
        values += rng.choice(pieces + [[low, low, 0, 2 * low], [2 * low, 0, low, low]])
    row = [(rng.choice(colours + colours[:1]) if value else "", value) for value in values[:size]]
    return dict(row=row, limit=unit * rng.choice([2, 2, 3, 4, 4, 6, 8, 8, 16]) + rng.choice([0, 0, 0, 1]))
