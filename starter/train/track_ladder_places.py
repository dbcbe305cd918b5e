# A model wrote this function with switches, from examples/formatting.py:1#13.
SUMMARY = (
    'Moves a player through a ladder with places 1 to size, starting at place start. Each step is a '
    'number of places to climb, towards 1, or to fall if negative, and the place never leaves the '
    'ladder. Returns the place after each step.'
)
RULES = {
    'STREAK': 'A step above 0 directly after another step above 0, both as given, climbs 1 more.',
    'CUSHION': 'A fall directly after a step that really improved the place is 1 smaller, after any halving.',
    'IDLE': (
        'A step of 0 directly after another step of 0, both as given, becomes a fall of 1, which no rule '
        'makes smaller.'
    ),
    'CHALLENGE': 'A climb that starts at place 3 or worse goes no further than place 2.',
    'BANK': (
        'The part of a climb, including any bonus, that could not be made for any reason is saved, adding '
        'up; later given falls are reduced by it as far as it goes, after any other reduction and before '
        "the ladder's end is considered, which uses that much up."
    ),
    'NEW_BEST': (
        'A climb that would end on a place better than every place held before, the start included, by more '
        'than 2 ends exactly 2 better than that best.'
    ),
}
CHOICES = {
    'HALF_FALL': 'On: A given fall is first halved, rounding its size up. Off: A given fall counts in full.',
    'BOUNCE': (
        'On: A fall past the last place turns back up by the excess, but never above the place it began at. '
        'Off: A fall past the last place stops there.'
    ),
    'CHANGES_ONLY': 'On: Steps that leave the place unchanged are not listed. Off: Every step is listed.',
    'WITH_START': 'On: The result begins with the starting place. Off: The starting place is not listed.',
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
def generate(rng, size):
    ladder = rng.randint(6, 8)
    steps = []
    while len(steps) < size:
        steps += rng.choice([[1], [2], [3], [4], [5], [1, 1], [-1], [-2], [-3], [-5], [-7], [-9], [-4, -6], [0], [0, 0]])
    return dict(steps=steps[:size], start=rng.randint(4, ladder - 1), size=ladder)
