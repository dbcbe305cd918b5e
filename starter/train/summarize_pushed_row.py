# A model wrote this function with switches, from examples/subjects.txt:73.
SUMMARY = (
    'Pushes a row of tiles (colour, value), where value 0 is an empty cell, towards one end. Starting '
    'from that end, each tile slides up to the last settled tile and merges with it into one tile worth '
    'their sum if their values are equal and the sum is within limit; otherwise it settles behind it. A '
    'tile made by a merge does not merge again. Returns for each colour that is left its tiles as '
    '(position among the final tiles, counted from 0 at that end, value), with colours in order of '
    'their first position.'
)
RULES = {
    'CHAIN': (
        'A tile just made by a merge at once tries, with its new colour and value and the usual tests of '
        'value and limit, to merge with the settled tile before it, even one made by a merge, and so on.'
    ),
    'MOMENTUM': (
        'A tile that directly follows an empty cell in pushing order may also merge with a tile made by a '
        'merge.'
    ),
    'KIN': 'Two tiles of the same colour may also merge when their values differ by exactly 1.',
    'BONUS': 'A merge of two tiles of the same colour adds 1 to the sum, after the limit is checked.',
    'POP': (
        'A tile that, after all its merges, was made by a merge and is worth more than half of limit is '
        'removed, leaving no gap.'
    ),
    'DYE': (
        'A tile that settles without merging takes the colour of the last settled tile if that was made by '
        'a merge and has a greater value.'
    ),
}
CHOICES = {
    'TO_START': 'On: The row is pushed towards its start. Off: The row is pushed towards its end.',
    'FRONT_COLOUR': (
        'On: A merged tile has the colour of the tile nearer the end pushed to. Off: A merged tile has the '
        'colour of the tile that slid into the other.'
    ),
    'INCLUSIVE': 'On: A sum equal to limit is within it. Off: Only a sum below limit is within it.',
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
def generate(rng, size):
    colours = rng.sample(["red", "blue", "gold"], rng.choice([2, 2, 3]))
    values = [rng.choice([0, 0, 1, 1, 1, 1, 2, 2, 2, 2, 3, 4]) for _ in range(size)]
    return dict(row=[(rng.choice(colours) if value else "", value) for value in values], limit=rng.choice([4, 4, 6, 6, 8]))
