# A model wrote this function with switches, from examples/subjects.txt:205.
SUMMARY = (
    'Hangs `pictures` (artist, width) from a queue, normally in list order. `walls` lists the lengths of '
    'the walls, which are filled one after another from wall 0, each from position 0. Normally a picture '
    'hangs directly after the last one on the current wall if it fits there. Otherwise it hangs on the '
    'first later wall on which it fits, and that wall becomes current. If there is none, the picture is '
    'stored and the current wall stays. Returns (artist, wall index, position shown) in order of '
    'hanging, and the stored pictures in order of storing.'
)
RULES = {
    'GAP': "A picture that directly follows another artist's picture on its wall starts 1 further on.",
    'CORNER': 'A picture wider than 2 that would be the first on its wall starts at position 1.',
    'TWO_EACH': 'A picture does not fit on a wall that already has 2 pictures by its artist.',
    'BACKFILL': (
        'A picture of width 1 first tries the wall just before the current one, if there is one. It goes '
        "after that wall's last picture, under the usual rules. Hanging there does not change the current "
        'wall.'
    ),
    'SECOND_CHANCE': (
        'The first picture that is tried and would need a wall after the current one, or fits nowhere, goes '
        'to the end of the queue for another try. This happens only once per call, and counts as neither '
        'hanging nor storing.'
    ),
    'LOYAL': (
        'A picture is stored without being tried if the picture most recently stored is by the same artist '
        'and no picture has been hung since.'
    ),
}
CHOICES = {
    'FLUSH': (
        "On: A picture may end exactly at the wall's length. Off: A picture must end before the wall's "
        'length.'
    ),
    'WIDE_FIRST': (
        'On: Pictures are queued from widest to narrowest, keeping their order on ties. Off: Pictures are '
        'not sorted by width.'
    ),
    'FROM_END': (
        'On: The list of pictures is reversed before anything else. Off: The list of pictures is not '
        'reversed.'
    ),
    'FROM_RIGHT': (
        "On: The position shown is the distance from the picture's end to the wall's end. Off: The position "
        'shown is where the picture starts.'
    ),
}

def hang_pictures(pictures: list[tuple[str, int]], walls: list[int]) -> tuple[list[tuple[str, int, int]], list[tuple[str, int]]]:
    queue = pictures[::-1] if FROM_END else list(pictures)
    if WIDE_FIRST:
        queue.sort(key=lambda picture: -picture[1])
    ends = [0] * len(walls)
    current = 0
    hung = []
    stored = []
    if SECOND_CHANCE:
        deferred = False
    if LOYAL:
        refused = None
    while queue:
        artist, width = queue.pop(0)
        if LOYAL:
            if artist == refused:
                stored.append((artist, width))
                continue
        first = current
        if BACKFILL:
            if width == 1:
                first = max(0, current - 1)
        places = []
        for wall in range(first, len(walls)):
            start = ends[wall]
            if GAP:
                if [name for name, index, _ in hung if index == wall][-1:] not in ([], [artist]):
                    start += 1
            if CORNER:
                if width > 2 and start == 0:
                    start = 1
            if TWO_EACH:
                if sum(entry[:2] == (artist, wall) for entry in hung) >= 2:
                    continue
            if (start + width <= walls[wall] if FLUSH else start + width < walls[wall]):
                places.append((wall, start))
        if SECOND_CHANCE:
            if not deferred and all(wall > current for wall, _ in places):
                deferred = True
                queue.append((artist, width))
                continue
        if LOYAL:
            refused = None if places else artist
        if not places:
            stored.append((artist, width))
            continue
        wall, start = places[0]
        ends[wall] = start + width
        current = max(current, wall)
        hung.append((artist, wall, walls[wall] - ends[wall] if FROM_RIGHT else start))
    return hung, stored


# The generator of its calls.
INPUTS = (
    '`pictures` is a non-empty list of pairs of a capitalised name, which may repeat, and a whole number '
    'of at least 1, and `walls` is a non-empty list of whole numbers of at least 1.'
)


def generate(rng, size):
    first, second, third = rng.sample(["Dix", "Klee", "Marc", "Miro"], 3)
    artists = [first] * 4 + [second] * 2 + [third]
    pictures = [(rng.choice(artists), rng.choice([1, 1, 1, 2, 2, 3, 4, 7])) for _ in range(size)]
    walls = [rng.randint(5, 9) for _ in range(2 + size // 6)]
    return dict(pictures=pictures, walls=walls)


def generate_wide(rng, size):
    names = ["Monet", "Kahlo", "Rembrandt", "Hokusai", "Arp", "Turner", "Kandinsky", "Goya", "Vermeer", "Munch"]
    artists = rng.sample(names, rng.randint(1, 6))
    artists += artists[:1] * 2
    top = rng.choice([3, 5, 9, 14, 25, 60])
    widths = [1, 1, 2, 3, top] + [rng.randint(2, top) for _ in range(4)]
    pictures = [(rng.choice(artists), rng.choice(widths)) for _ in range(size)]
    walls = []
    for _ in range(rng.randint(1, 3 + size // 4)):
        walls.append(sum(rng.sample(widths, rng.choice([1, 2, 3, 3, 4, 6]))) + rng.choice([0, 0, 1, 2]))
    return dict(pictures=pictures, walls=walls)
