# A model wrote this function with switches, from examples/subjects.txt:105.
SUMMARY = (
    'Cuts the `readings` of a water meter, whose dial runs from 0 to `dial` - 1, into the lives of single '
    'meters. The first reading starts a meter and is only its baseline. Normally each later reading gives '
    'a consumption and becomes the new baseline. The consumption is the rise over the baseline, counted '
    'forward round the dial if the reading is lower. A consumption that is too large for the limit, '
    'normally `max_use`, is not recorded and means a replacement: the reading starts a new meter and is '
    'its baseline. Returns a list of (starting reading, consumptions) for the meters.'
)
RULES = {
    'JITTER': (
        'A reading that equals the baseline minus 1, not counted round the dial, is ignored entirely, before '
        'any other rule.'
    ),
    'CATCH_UP': 'The limit is doubled directly after a consumption of 0 on the same meter.',
    'ONE_ROLLOVER': (
        'A reading below the baseline means a replacement, whatever its consumption, if this meter has '
        'already had a consumption from a reading below its baseline.'
    ),
    'SECOND_LOOK': (
        'A reading that would be a replacement for any reason is ignored entirely if the next reading in the '
        'input lies from the baseline to the baseline plus `max_use`, both included. This is not counted '
        'round the dial, and no rule changes `max_use` here.'
    ),
    'STUCK': "A reading equal to the baseline is a replacement if this meter's latest consumption was 0.",
    'ADAPT': (
        'The limit is 1 higher for each replacement so far. This is added before any other rule changes the '
        'limit.'
    ),
}
CHOICES = {
    'AT_LIMIT': (
        'On: A consumption equal to the limit is too large. Off: Only a consumption above the limit is too '
        'large.'
    ),
    'FROM_ZERO': (
        'On: A replacement meter is taken to have started at 0, so its starting reading is recorded as its '
        "first consumption, unchecked against the limit. Off: A replacement meter's starting reading is only "
        'a baseline and gives no consumption.'
    ),
    'KEEP_EMPTY': (
        'On: A meter without consumptions is returned with an empty list. Off: A meter without consumptions '
        'is left out of the result.'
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
INPUTS = (
    '`readings` is a non-empty list of whole numbers from 0 to `dial` - 1 in any order and with repeats, '
    '`dial` is a whole number of at least 5, and `max_use` is a whole number from 1 to `dial` - 2.'
)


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


def generate_wide(rng, size):
    dial = rng.choice([5, 8, 16, 20, 24, 50, 60, 100, 100, 1000, 10000])
    max_use = rng.randint(1, dial - 2) if rng.random() < 0.3 else rng.randint(dial // 4, dial // 2)
    value = rng.randrange(dial)
    readings = [value]
    while len(readings) < size:
        if rng.random() < 0.1:
            readings.append(rng.randrange(dial))
        else:
            usual = [rng.randint(1, max_use) for _ in range(4)]
            high = [max_use, max_use + 1, max_use + 2, rng.randint(max_use, 2 * max_use + 1)]
            value = (value + rng.choice([0, 0, 0, -1] + usual + high)) % dial
            readings.append(value)
    return dict(readings=readings, dial=dial, max_use=max_use)
