# A model wrote this function with switches, from examples/subjects.txt:158.
SUMMARY = (
    "Matches `requests` (file, blocks), in order, with a disk's `holes` (start, length). A request with "
    'blocks above 0 normally takes that many blocks from one end of a hole that is long enough. The file '
    'then holds these blocks as an extent, and the rest of the hole stays a hole. A request with 0 blocks '
    'frees an extent that its file holds, if any, which becomes a hole. Holes that touch normally stay '
    'separate. Returns (file, start, length) for each request, giving the blocks taken or freed, or -1 and 0 '
    'if there are none.'
)
RULES = {
    'COALESCE': (
        'A freed extent is joined with the holes that directly touch it on either side. The result still '
        'shows the extent alone, and holes are joined at no other time.'
    ),
    'NO_SLIVER': 'A request that would leave exactly 1 block of its hole takes that block too.',
    'NEAR': (
        'Of the holes that are long enough, a request may use only those that touch an extent its file '
        'holds, if there are any. This comes before any other preference.'
    ),
    'PARTIAL': (
        'If no hole is long enough for a request, the request is cut to half its blocks, rounded up. This '
        'happens only once, before any other rule acts on the request.'
    ),
    'COOL_DOWN': (
        'The hole that now contains the first block of the extent most recently freed, by any file, is '
        'passed over if the request may use another hole. This comes after any other preference, just before '
        'the lengths of the holes are compared.'
    ),
    'EXTEND': (
        'A new extent that touches the newest of the extents its file still holds, on either side, is joined '
        "with it into one extent. The request's result still shows only the new blocks."
    ),
}
CHOICES = {
    'TIGHTEST': (
        'On: Of the holes that a request may use, the shortest is picked. Off: Of the holes that a request '
        'may use, the longest is picked.'
    ),
    'LOWEST': (
        'On: Of equally long holes the one with the lowest start is picked. Off: Of equally long holes the '
        'one with the highest start is picked.'
    ),
    'FROM_START': (
        'On: Blocks are taken from the start of the hole. Off: Blocks are taken from the end of the hole.'
    ),
    'FREE_NEWEST': (
        'On: A file frees the newest extent it holds. Off: A file frees the oldest extent it holds.'
    ),
}

def match_requests_to_holes(requests: list[tuple[str, int]], holes: list[tuple[int, int]]) -> list[tuple[str, int, int]]:
    free = [(start, start + length) for start, length in holes if length > 0]
    owned = {}
    log = []
    if COOL_DOWN:
        freed = -1
    for name, blocks in requests:
        extents = owned.setdefault(name, [])
        if blocks == 0:
            if not extents:
                log.append((name, -1, 0))
                continue
            start, end = extents.pop() if FREE_NEWEST else extents.pop(0)
            log.append((name, start, end - start))
            if COOL_DOWN:
                freed = start
            if COALESCE:
                touching = [hole for hole in free if hole[1] == start or hole[0] == end]
                free = [hole for hole in free if hole not in touching]
                for low, high in touching:
                    start, end = min(start, low), max(end, high)
            free.append((start, end))
            continue
        if PARTIAL:
            if all(high - low < blocks for low, high in free):
                blocks = (blocks + 1) // 2
        options = [(low, high) for low, high in free if high - low >= blocks]
        if not options:
            log.append((name, -1, 0))
            continue
        if NEAR:
            options = [hole for hole in options if any(hole[0] == high or hole[1] == low for low, high in extents)] or options
        if COOL_DOWN:
            options = [hole for hole in options if not hole[0] <= freed < hole[1]] or options
        low, high = min(options, key=lambda hole: (hole[1] - hole[0] if TIGHTEST else hole[0] - hole[1], hole[0] if LOWEST else -hole[0]))
        free.remove((low, high))
        if NO_SLIVER:
            if high - low == blocks + 1:
                blocks += 1
        start = low if FROM_START else high - blocks
        end = start + blocks
        if blocks < high - low:
            free.append((end, high) if FROM_START else (low, start))
        log.append((name, start, blocks))
        if EXTEND:
            if extents and (extents[-1][1] == start or extents[-1][0] == end):
                low, high = extents.pop()
                start, end = min(start, low), max(end, high)
        extents.append((start, end))
    return log


# The generator of its calls.
INPUTS = (
    '`requests` is a non-empty list of pairs of a lower-case word, which may repeat, and a whole number of '
    'at least 0, and `holes` is a non-empty list, in any order, of pairs of a start of at least 0 and a '
    'length of at least 1, which may touch but do not overlap.'
)


def generate(rng, size):
    lengths = [rng.choice([4, 6, 6, 8]) for _ in range(rng.randint(2, 3))]
    names = rng.sample(["log", "db", "tmp", "img"], rng.choice([2, 2, 3]))
    requests = []
    for _ in range(size):
        if requests and rng.random() < 0.33:
            requests.append((rng.choice(requests)[0], 0))
        else:
            requests.append((rng.choice(names), rng.choice([1, 2, 2, 2, 3, 3, 4, 5, 7])))
    return dict(requests=requests, holes=[(10 * i, length) for i, length in enumerate(lengths)])


def generate_wide(rng, size):
    pool = ["backup", "mail", "video", "index", "swap", "thumbnails", "music", "cache", "report"]
    names = rng.sample(pool, rng.randint(1, 5))
    unit = rng.choice([1, 1, 2, 4, 8, 25])
    start, holes = rng.choice([0, 0, 5, 64, 1000]), []
    for _ in range(rng.randint(1, 7)):
        length = unit * rng.choice([1, 4, 6, 6, 8, 12]) + rng.choice([0, 0, 1])
        holes.append((start, length))
        start += length + unit * rng.choice([0, 1, 3, 10])
    if rng.random() < 0.4:
        rng.shuffle(holes)
    requests = []
    for _ in range(size):
        if rng.random() < (0.33 if requests else 0.05):
            requests.append((rng.choice([name for name, _ in requests] + names[:1]), 0))
        else:
            blocks = unit * rng.choice([1, 2, 2, 2, 3, 4, 4, 6, 9, 14]) - rng.choice([0, 0, 0, 1])
            requests.append((rng.choice(names), max(1, blocks)))
    return dict(requests=requests, holes=holes)
