# A model wrote this function with switches, from examples/subjects.txt:101.
SUMMARY = (
    'Counts tiles of width `tile` along `stretches` (path, length), one stretch at a time. A path is '
    "'room/wall', and the stretches of one wall lie between its doors; a path without '/' is a wall named "
    "'' in that room. A stretch takes as many whole tiles as fit. Any rest normally takes one cut piece, "
    'cut from a new tile. Returns a dict of rooms, each a dict of its walls, both in the order first '
    'handled. Each wall has a list with (whole tiles, width of the cut piece or 0, count of new tiles) for '
    'each of its stretches in the order handled. Whole tiles count as new tiles.'
)
RULES = {
    'CAULK': (
        'A rest of exactly 1 is filled with grout. The rest is shown as 0, uses no tile and is not a cut '
        'piece for any rule.'
    ),
    'TRIM': (
        'Before its tiles are counted, a stretch is made 1 shorter, not below 0, if the stretch of the same '
        'wall that was handled most recently had a cut piece.'
    ),
    'REUSE': (
        'What is left of a new tile after a piece is cut from it is kept as an offcut, for all rooms. A cut '
        'piece is taken from the narrowest offcut that is wide enough, if there is one, and needs no new '
        'tile. That offcut is used up entirely.'
    ),
    'CORNER': (
        'Before its tiles are counted, a stretch is made 1 shorter, not below 0, if the stretch handled '
        'just before it is on another wall of the same room.'
    ),
    'BREAKAGE': (
        'Every second cut piece in a room, whatever it is cut from, uses 1 extra new tile. Nothing of the '
        'extra tile is kept.'
    ),
}
CHOICES = {
    'LONG_FIRST': (
        'On: Stretches are handled from longest to shortest given length. Ties keep their list order, after '
        'any reversal of the list. Off: Stretches are handled in list order, after any reversal of the '
        'list.'
    ),
    'FROM_END': (
        'On: The list `stretches` is reversed before anything else. Off: The list `stretches` is not '
        'reversed.'
    ),
    'LOWER': (
        'On: Paths are put in lower case, also for the result. Off: Paths keep their case, and case '
        'matters.'
    ),
    'RUNNING': (
        "On: The count of new tiles shown for a stretch is its wall's total so far, this stretch included. "
        'Off: The count of new tiles shown for a stretch is that of the stretch alone.'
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
INPUTS = (
    '`stretches` is a non-empty list of pairs of a text and a whole number of at least 0, where the text is '
    "one word or two words joined by '/', has letters in any case and may repeat, and `tile` is a whole "
    'number of at least 1.'
)


def generate(rng, size):
    tile = rng.randint(4, 6)
    paths = ["bath/north", "bath/east"] * 3 + ["hall/west", "hall/east", "Bath/north"]
    return dict(stretches=[(rng.choice(paths), rng.randint(2, 3 * tile)) for _ in range(size)], tile=tile)


def generate_wide(rng, size):
    rooms = ["kitchen", "shower", "utility", "porch", "cellar", "ensuite", "laundry", "pantry", "conservatory"]
    walls = ["south", "left", "right", "back", "front", "window", "alcove", "splashback"]
    walls = rng.sample(walls, rng.randint(2, 3))
    rooms = rng.sample(rooms, rng.randint(1, 2 + size // 12))
    tile = rng.choice([1, 2, 3, 7, 8, 10, 12, 15, 20, 30, 45, 60])
    stretches = []
    for _ in range(size):
        room = rng.choice(rooms + rooms[:1])
        path = room if rng.random() < 0.08 else room + "/" + rng.choice(walls)
        rest = rng.choice([0, 1, 2, tile // 2, rng.randrange(tile), rng.randrange(tile)])
        length = rng.choice([0, 1, 2, 3, rng.randint(4, 15)]) * tile + rest
        stretches.append((rng.choice([path] * 14 + [path.title(), path.upper()]), length))
    return dict(stretches=stretches, tile=tile)
