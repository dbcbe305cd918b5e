# A model wrote this function with switches, from examples/subjects.txt:28.
SUMMARY = (
    "Cuts a station's `readings` into runs of trusted and doubtful ones. The readings are judged one by "
    'one. The first is judged trusted and is the first reference. A later reading is normally judged '
    'doubtful if it differs too much from the reference, and trusted otherwise. What is too much depends '
    'on the allowed step, which is normally `max_step`. A reading judged trusted becomes the reference. '
    'Returns each run of neighbours with the same final verdict as (whether it is doubtful, its '
    'readings).'
)
RULES = {
    'STUCK': (
        'A reading equal to both of the two readings directly before it is doubtful, whatever else applies.'
    ),
    'WIDEN': 'The allowed step is 1 greater directly after a reading that was judged doubtful.',
    'CONFIRM': (
        'A reading that differs too much from the reference is judged trusted if the reading directly before '
        'it was judged doubtful and the two differ by at most 1.'
    ),
    'TREND': (
        'The allowed step for a reading is 1 greater if the two readings directly before it were judged '
        'trusted and it continues their strict rise or fall.'
    ),
    'ISLAND': (
        'After all readings are judged, a single trusted reading between two doubtful ones becomes doubtful.'
    ),
    'WARM_UP': 'At the very end, the first reading becomes doubtful if the second is doubtful.',
}
CHOICES = {
    'INCLUSIVE': (
        'On: A difference equal to the allowed step is fine. Off: A difference equal to the allowed step is '
        'too much.'
    ),
    'FOLLOW': (
        'On: A reading judged doubtful moves the reference 1 towards itself for the readings after it, '
        'unless the two are equal. Off: A reading judged doubtful leaves the reference alone.'
    ),
    'BACKWARDS': (
        'On: The readings are reversed before anything else, and stay so in the result. Off: The readings '
        'are taken in input order.'
    ),
    'DISTINCT': (
        'On: A value is listed only once in each run, at its first place. Off: Every reading of a run is '
        'listed.'
    ),
}

from itertools import groupby


def split_doubtful_runs(readings: list[int], max_step: int) -> list[tuple[bool, list[int]]]:
    if not readings:
        return []
    if BACKWARDS:
        readings = readings[::-1]
    reference = readings[0]
    flags = [False]
    for index, value in enumerate(readings[1:], 1):
        allowed = max_step
        if WIDEN:
            if flags[-1]:
                allowed += 1
        if TREND:
            if index >= 2 and not any(flags[-2:]) and (value - readings[index - 1]) * (readings[index - 1] - readings[index - 2]) > 0:
                allowed += 1
        doubtful = abs(value - reference) > allowed if INCLUSIVE else abs(value - reference) >= allowed
        if CONFIRM:
            if flags[-1] and abs(value - readings[index - 1]) <= 1:
                doubtful = False
        if STUCK:
            if index >= 2 and value == readings[index - 1] == readings[index - 2]:
                doubtful = True
        if not doubtful:
            reference = value
        if FOLLOW:
            reference += max(-1, min(1, value - reference))
        flags.append(doubtful)
    if ISLAND:
        for index in range(1, len(flags) - 1):
            if flags[index - 1] and flags[index + 1]:
                flags[index] = True
    if WARM_UP:
        flags[0] = any(flags[1:2])
    runs = []
    for flag, pairs in groupby(zip(flags, readings), key=lambda pair: pair[0]):
        values = [value for _, value in pairs]
        runs.append((flag, list(dict.fromkeys(values)) if DISTINCT else values))
    return runs


# The generator of its calls.
INPUTS = (
    '`readings` is a non-empty list of whole numbers, which may repeat and may be 0 or negative, and '
    '`max_step` is a whole number of at least 1.'
)


def generate(rng, size):
    max_step = rng.randint(2, 4)
    level = rng.randint(5, 20)
    direction = rng.choice([-1, 1])
    readings = []
    while len(readings) < size:
        if rng.random() < 0.25:
            direction = -direction
        level += direction * rng.choice([1, 1, max_step - 1, max_step, max_step, max_step + 1, max_step + 1])
        spike = rng.choice([0] * 8 + [8, -8])
        readings += [level + spike] * rng.choice([1] * 8 + [2, 3])
    return dict(readings=readings[:size], max_step=max_step)


def generate_wide(rng, size):
    step = rng.choice([1, 2, 3, 5, 6, 8, 10, 15, 25, 50])
    level = rng.choice([0, rng.randint(-40, 0), rng.randint(20, 120), rng.randint(900, 1100)])
    direction = rng.choice([-1, 1])
    readings = []
    while len(readings) < size:
        if rng.random() < 0.35:
            direction = -direction
        level += direction * rng.choice([1, 1, step // 2, step - 1, step, step, step + 1, step + 2])
        spike = rng.choice([-3, 3, 5]) * step if rng.random() < 0.2 else 0
        readings += [level + spike] * rng.choice([1] * 9 + [2, 3, 5])
    return dict(readings=readings[:size], max_step=step)
