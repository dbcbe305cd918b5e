# A model wrote this function with switches, from examples/subjects.txt:105.
SUMMARY = (
    'Cuts the readings of a water meter, whose dial runs from 0 to dial - 1, into the lives of single '
    "meters. The first reading starts a meter and is only a baseline. Each later reading's consumption "
    'is its rise over the baseline, counted forward round the dial if it is lower, and it becomes the '
    'new baseline. A consumption that is too large, judged by max_use, means a replacement: that '
    'reading starts a new meter instead. Returns (starting reading, consumptions) for each meter.'
)
RULES = {
    'JITTER': (
        'A reading that equals the baseline minus 1, not counted round the dial, is ignored entirely, '
        'before any other rule.'
    ),
    'CATCH_UP': 'The limit is doubled directly after a consumption of 0 on the same meter.',
    'ONE_ROLLOVER': (
        'A reading below the baseline means a replacement, whatever its consumption, if this meter has '
        'already had a consumption from a reading below its baseline.'
    ),
    'SECOND_LOOK': (
        'A reading that would be a replacement for any reason is ignored entirely instead if the next '
        'reading in the input is at least the baseline and at most the plain max_use above it.'
    ),
    'STUCK': 'A reading equal to the baseline is a replacement if this meter\'s latest consumption was 0.',
    'ADAPT': 'The limit is 1 higher for each replacement so far, before any doubling.',
}
CHOICES = {
    'AT_LIMIT': (
        'On: A consumption equal to the limit is too large. Off: Only a consumption above the limit is too '
        'large.'
    ),
    'FROM_ZERO': (
        'On: A replacement meter started at 0, so that its starting reading is also its first consumption, '
        "unchecked against the limit. Off: A replacement meter's starting reading is only a baseline."
    ),
    'KEEP_EMPTY': (
        'On: Meters without consumptions are returned too. Off: Meters without consumptions are left out at '
        'the end.'
    ),
    'NEWEST_FIRST': (
        'On: Meters are returned from newest to oldest. Off: Meters are returned from oldest to newest.'
    ),
}

def split_meter_readings(readings: list[int], dial: int, max_use: int) -> list[tuple[int, list[int]]]:
    if not readings:
        return []
    baseline = readings[0]
    meters = [(baseline, [])]
    if ONE_ROLLOVER:
        rolled = False
    for index in range(1, len(readings)):
        reading = readings[index]
        if JITTER:
            if reading == baseline - 1:
                continue
        uses = meters[-1][1]
        use = (reading - baseline) % dial
        limit = max_use
        if ADAPT:
            limit += len(meters) - 1
        if CATCH_UP:
            if uses[-1:] == [0]:
                limit *= 2
        replaced = use >= limit if AT_LIMIT else use > limit
        if ONE_ROLLOVER:
            if rolled and reading < baseline:
                replaced = True
        if STUCK:
            if use == 0 and uses[-1:] == [0]:
                replaced = True
        if SECOND_LOOK:
            if replaced and index + 1 < len(readings) and 0 <= readings[index + 1] - baseline <= max_use:
                continue
        if replaced:
            meters.append((reading, [reading] if FROM_ZERO else []))
        else:
            uses.append(use)
        if ONE_ROLLOVER:
            rolled = not replaced and (rolled or reading < baseline)
        baseline = reading
    if not KEEP_EMPTY:
        meters = [meter for meter in meters if meter[1]]
    return meters[::-1] if NEWEST_FIRST else meters


# The generator of its calls.
def generate(rng, size):
    dial = rng.choice([10, 10, 12])
    max_use = rng.randint(4, 5)
    value = rng.randrange(dial)
    readings = [value]
    while len(readings) < size:
        if rng.random() < 0.1:
            readings.append((value + rng.randint(max_use + 1, dial - 1)) % dial)
        else:
            value = (value + rng.choice([0, 0, 0, -1, 2, 3, 3, 3, 4, max_use, max_use + 1, max_use + 2])) % dial
            readings.append(value)
    return dict(readings=readings, dial=dial, max_use=max_use)
