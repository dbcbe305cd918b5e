# A model wrote this function with switches, from examples/formatting.py:1#13.
SUMMARY = (
    'Moves a player through a ladder with places 1 to `size`, starting at place `start`. Each of the `steps` '
    'is normally the number of places to climb, towards 1, or to fall if it is negative. The player never '
    'leaves the ladder, and a climb stops at place 1 at the latest. Returns a list of places that the player '
    'holds along the way, in order.'
)
RULES = {
    'STREAK': 'A step above 0 directly after another step above 0, both as given, climbs 1 more.',
    'CUSHION': (
        'A negative step directly after a step that really improved the place falls 1 place less. This comes '
        'after any halving of the step.'
    ),
    'IDLE': (
        'A step of 0 directly after another step of 0, both as given, becomes a fall of 1, which no rule '
        'makes smaller.'
    ),
    'CHALLENGE': 'A climb that starts at place 3 or worse goes no further than place 2.',
    'BANK': (
        'The part of a climb, any bonus included, that could not be made for any reason is saved, and the '
        'savings add up. A later step given as negative is made smaller by the savings, as far as they go '
        'but not past 0, which uses that much up. This comes after any other reduction of the fall and '
        "before the ladder's last place limits it."
    ),
    'NEW_BEST': 'A climb ends at most 2 places better than the best place held before it, `start` included.',
}
CHOICES = {
    'HALF_FALL': (
        'On: A step given as negative is halved before any other rule changes it, rounding its size up. Off: '
        'A step given as negative is not halved.'
    ),
    'BOUNCE': (
        'On: A fall past the last place turns back up from there by the excess, but never to a better place '
        'than it began at. Off: A fall past the last place stops at the last place.'
    ),
    'CHANGES_ONLY': (
        'On: The place after a step is listed only if the step changed it. Off: The place after every step '
        'is listed.'
    ),
    'WITH_START': (
        'On: The result begins with an entry for `start`, before any step. Off: The result has no entry for '
        'the place before the first step.'
    ),
}

def track_ladder_places(steps: list[int], start: int, size: int) -> list[int]:
    places = [start]
    if BANK:
        saved = 0
    for index, given in enumerate(steps):
        place = places[-1]
        step = given
        if HALF_FALL:
            if step < 0:
                step //= 2
        if STREAK:
            if index and given > 0 and steps[index - 1] > 0:
                step += 1
        if CUSHION:
            if step < 0 and index and place < places[-2]:
                step += 1
        if BANK:
            if step < 0:
                used = min(saved, -step)
                saved -= used
                step += used
        if IDLE:
            if index and given == 0 == steps[index - 1]:
                step = -1
        target = max(1, place - step)
        if CHALLENGE:
            if place > 2:
                target = max(2, target)
        if NEW_BEST:
            target = max(target, min(places) - 2)
        if BANK:
            if step > 0:
                saved += step - (place - target)
        if target > size:
            target = max(place, 2 * size - target) if BOUNCE else size
        places.append(target)
    listed = [place for before, place in zip(places, places[1:]) if place != before] if CHANGES_ONLY else places[1:]
    return [start] + listed if WITH_START else listed


# The generator of its calls.
INPUTS = (
    '`steps` is a non-empty list of whole numbers, which may be 0, negative or larger than the ladder, '
    '`size` is a whole number of at least 2, and `start` is a whole number from 1 to `size`.'
)


def generate(rng, size):
    ladder = rng.randint(6, 8)
    pieces = [[1], [2], [3], [4], [5], [1, 1], [-1], [-2], [-3], [-5], [-7], [-9], [-4, -6], [0], [0, 0]]
    steps = []
    while len(steps) < size:
        steps += rng.choice(pieces)
    return dict(steps=steps[:size], start=rng.randint(4, ladder - 1), size=ladder)


def generate_wide(rng, size):
    ladder = rng.choice([2, 3, 5, 9, 10, 12, 16, 20, 30, 50, 100])
    reach = rng.choice([ladder // 3 + 2, ladder // 2 + 2, ladder + 3])
    steps = []
    while len(steps) < size:
        climb, fall = rng.randint(1, reach), -rng.randint(1, reach + ladder // 2)
        steps += rng.choice([[climb], [climb], [1], [2, climb], [fall], [fall], [-1], [-2, fall], [0], [0, 0]])
    start = rng.choice([1, ladder, *rng.choices(range(1, ladder + 1), k=6)])
    return dict(steps=steps[:size], start=start, size=ladder)
