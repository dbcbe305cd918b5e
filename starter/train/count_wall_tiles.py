# A model wrote this function with switches, from examples/subjects.txt:101.
SUMMARY = (
    'Counts tiles of width tile (at least 1) along stretches (path, length), in order. A path is '
    "'room/wall', and the stretches of one wall lie between its doors; a path without '/' is a wall "
    "named '' in that room. A stretch takes as many whole tiles as fit, and one cut piece for any rest, "
    'cut from a new tile. Returns for each room and wall, in order of first handling, a list with '
    '(whole tiles, width of the cut piece or 0, new tiles used) for each stretch.'
)
RULES = {
    'CAULK': (
        'A rest of exactly 1 is filled with grout, is shown as 0 and counts as no cut piece for any rule.'
    ),
    'TRIM': (
        "A stretch is 1 shorter, not below 0, if its wall's previous stretch had a cut piece, whose edge "
        'needs a trim; this comes before tiles are counted.'
    ),
    'REUSE': (
        'What is left of a new tile after cutting is kept for all rooms; a later cut piece is taken from '
        'the narrowest kept offcut that is wide enough, which is then used up entirely, in place of a new '
        'tile.'
    ),
    'CORNER': (
        'A stretch is 1 shorter, not below 0, if the stretch handled just before it is on another wall of '
        'the same room; this comes first.'
    ),
    'BREAKAGE': (
        'Every second cut piece in a room, also one from an offcut, uses 1 extra new tile, which leaves no '
        'offcut.'
    ),
}
CHOICES = {
    'LONG_FIRST': (
        'On: Stretches are handled from longest to shortest, in list order on ties. Off: Stretches are '
        'handled in list order.'
    ),
    'FROM_END': 'On: The list is reversed before anything else. Off: The list is not reversed.',
    'LOWER': 'On: Paths are put in lower case. Off: Paths keep their case, and case matters.',
    'RUNNING': (
        "On: An entry's new tiles are finally shown as its wall's total so far. Off: An entry's new tiles "
        'are shown on their own.'
    ),
}
FIXED = {'MERGE': False}

def count_wall_tiles(stretches: list[tuple[str, int]], tile: int) -> dict[str, dict[str, list[tuple[int, int, int]]]]:
    if FROM_END:
        stretches = stretches[::-1]
    if LONG_FIRST:
        stretches = sorted(stretches, key=lambda stretch: -stretch[1])
    rooms = {}
    if CORNER:
        previous = None
    if TRIM:
        last_cut = {}
    if REUSE:
        offcuts = []
    if BREAKAGE:
        cuts = {}
    for path, length in stretches:
        room, _, wall = (path.lower() if LOWER else path).partition("/")
        if CORNER:
            if previous and previous[0] == room and previous[1] != wall:
                length = max(0, length - 1)
            previous = (room, wall)
        if TRIM:
            if last_cut.get((room, wall)):
                length = max(0, length - 1)
        whole, rest = divmod(length, tile)
        if CAULK:
            if rest == 1:
                rest = 0
        if TRIM:
            last_cut[room, wall] = rest
        used = whole + (rest > 0)
        if REUSE:
            if rest:
                fitting = [width for width in offcuts if width >= rest]
                if fitting:
                    offcuts.remove(min(fitting))
                    used -= 1
                else:
                    offcuts.append(tile - rest)
        if BREAKAGE:
            if rest:
                cuts[room] = cuts.get(room, 0) + 1
                if cuts[room] % 2 == 0:
                    used += 1
        entries = rooms.setdefault(room, {}).setdefault(wall, [])
        if MERGE:
            if entries and not whole:
                whole, earlier_rest, earlier_used = entries.pop()
                rest += earlier_rest
                used += earlier_used
        entries.append((whole, rest, used))
    if RUNNING:
        for walls in rooms.values():
            for entries in walls.values():
                for i in range(1, len(entries)):
                    entries[i] = (*entries[i][:2], entries[i][2] + entries[i - 1][2])
    return rooms


# The generator of its calls.
def generate(rng, size):
    tile = rng.randint(4, 6)
    paths = ["bath/north", "bath/east"] * 3 + ["hall/west", "hall/east", "Bath/north"]
    return dict(stretches=[(rng.choice(paths), rng.randint(2, 3 * tile)) for _ in range(size)], tile=tile)
