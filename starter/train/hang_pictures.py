# A model wrote this function with switches, from examples/subjects.txt:205.
SUMMARY = (
    'Hangs pictures (artist, width), in order, along walls that are filled one after another, each from '
    "position 0. A picture hangs directly after the last one on the current wall if it fits that wall's "
    'length; otherwise the next wall on which it fits becomes current, and if there is none the picture '
    'is stored and the current wall stays. Returns (artist, wall index, position) in order of hanging, '
    'and the stored pictures.'
)
RULES = {
    'GAP': 'A picture that follows another artist\'s picture on its wall starts 1 further on.',
    'CORNER': 'A picture wider than 2 that would be the first on its wall starts at position 1.',
    'TWO_EACH': 'A picture does not fit on a wall that already has 2 pictures by its artist.',
    'BACKFILL': (
        "A picture of width 1 first tries the wall just before the current one, if any, after that wall's "
        'last picture and under the usual rules; hanging there does not change the current wall.'
    ),
    'SECOND_CHANCE': (
        'Once per call, a picture that is tried and finds no place on the current wall, nor on an earlier '
        'one that it may try, goes to the end of the queue instead of trying later walls; this counts as '
        'neither hanging nor storing.'
    ),
    'LOYAL': (
        'A picture is stored without trying if the picture most recently stored is by the same artist and '
        'no picture has been hung since.'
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
def generate(rng, size):
    first, second, third = rng.sample(["Dix", "Klee", "Marc", "Miro"], 3)
    pictures = [(rng.choice([first] * 4 + [second] * 2 + [third]), rng.choice([1, 1, 1, 2, 2, 3, 4, 7])) for _ in range(size)]
    walls = [rng.randint(5, 9) for _ in range(2 + size // 6)]
    return dict(pictures=pictures, walls=walls)
