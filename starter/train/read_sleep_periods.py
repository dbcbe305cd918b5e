# A model wrote this function with switches, from examples/subjects.txt:203.
SUMMARY = (
    'Finds the sleep periods in `log`, a movement log of space-separated tokens. With whole numbers m and '
    "n, the token 'm' is one minute with movement m, and 'mxn' is n such minutes. Any other token is "
    'unreadable. Minutes count from 0. A minute is still if its movement is low enough for the threshold, '
    'which is normally `threshold`. A run is a stretch of consecutive still minutes. Unless a rule says '
    'otherwise, a run is kept as a period if it is long enough for the needed length, `min_length`, and '
    'dropped if not. Returns (first minute, length) for each period.'
)
RULES = {
    'DEEP': 'The threshold is 1 higher for a minute directly after two still minutes.',
    'AFTERSHOCK': (
        'A minute is never still if the movement in the minute before it is more than twice the given '
        '`threshold`.'
    ),
    'BRIDGE': (
        'Two runs with a single minute between them are joined into one, that minute included, if the earlier '
        'run is at least 2 minutes long. Anything already joined to the earlier run counts for its length. '
        'This comes before any other rule changes or drops a run.'
    ),
    'ONSET': (
        'A run loses its first minute if it is the first run, or if more than 2 minutes lie between it and '
        'the run before it. All runs are judged at once, after any rule that joins runs and before their '
        'lengths are checked. A run with no minute left is dropped for good.'
    ),
    'DOZE': (
        'A run that is too short is still kept if at most 2 minutes lie between it and the latest period kept '
        'before it, even one kept in this way. The gap is measured after any rule that joins or shortens '
        'runs.'
    ),
    'UNFINISHED': (
        'For a run that reaches the end of the log, the needed length is only half of `min_length`, rounded '
        'down.'
    ),
}
CHOICES = {
    'AT_THRESHOLD': (
        'On: Movement up to and including the threshold is low enough. Off: Only movement below the threshold '
        'is low enough.'
    ),
    'AT_LENGTH': (
        'On: A run is long enough if it has at least the needed length. Off: A run is long enough only if it '
        'exceeds the needed length.'
    ),
    'KEEP_TIME': (
        'On: An unreadable token is one more minute with the same movement as the minute before it, or is '
        'skipped if there is no such minute. Off: An unreadable token is skipped and takes no time.'
    ),
    'LONGEST_FIRST': (
        'On: Periods are returned from longest to shortest, in time order on ties. Off: Periods are returned '
        'in time order.'
    ),
}

import re


def read_sleep_periods(log: str, threshold: int, min_length: int) -> list[tuple[int, int]]:
    minutes = []
    for token in log.split():
        match = re.fullmatch(r"([0-9]+)(?:x([0-9]+))?", token)
        if match:
            minutes += [int(match[1])] * int(match[2] or 1)
        elif KEEP_TIME:
            minutes += minutes[-1:]
    runs = []
    for i, movement in enumerate(minutes):
        limit = threshold
        if DEEP:
            if runs and runs[-1][1] == i and i - runs[-1][0] >= 2:
                limit += 1
        if AFTERSHOCK:
            if i > 0 and minutes[i - 1] > 2 * threshold:
                continue
        if (movement <= limit if AT_THRESHOLD else movement < limit):
            if runs and runs[-1][1] == i:
                runs[-1][1] += 1
            else:
                runs.append([i, i + 1])
    if BRIDGE:
        joined = []
        for start, end in runs:
            if joined and start - joined[-1][1] == 1 and joined[-1][1] - joined[-1][0] >= 2:
                joined[-1][1] = end
            else:
                joined.append([start, end])
        runs = joined
    if ONSET:
        runs = [[start + 1 if i == 0 or start - runs[i - 1][1] > 2 else start, end] for i, (start, end) in enumerate(runs)]
        runs = [run for run in runs if run[0] < run[1]]
    periods = []
    for start, end in runs:
        needed = min_length
        if UNFINISHED:
            if end == len(minutes):
                needed //= 2
        keep = end - start >= needed if AT_LENGTH else end - start > needed
        if DOZE:
            if periods and start - sum(periods[-1]) <= 2:
                keep = True
        if keep:
            periods.append((start, end - start))
    if LONGEST_FIRST:
        periods.sort(key=lambda period: -period[1])
    return periods


# The generator of its calls.
INPUTS = (
    '`log` is a non-empty text of tokens with single spaces between them, each a whole number of at least '
    "0, or such a number with 'x' and a count of at least 2 ('0x12'), or now and then a mark without "
    "digits such as '?' or 'n/a'; `threshold` and `min_length` are whole numbers of at least 1."
)


def generate(rng, size):
    threshold = rng.randint(2, 3)
    tokens = []
    for i in range(size):
        if (size - i) % 2 == (rng.random() < 0.8):
            movement, count = rng.choice([0, 1, 1, threshold]), rng.choice([1, 2, 2, 3, 4, 5])
        else:
            movement, count = rng.choice([threshold, threshold + 1, threshold + 2, 9]), rng.choice([1, 1, 2, 2, 3])
        tokens.append("?" if rng.random() < 0.07 else f"{movement}x{count}" if count > 1 else str(movement))
    return dict(log=" ".join(tokens), threshold=threshold, min_length=rng.randint(3, 4))


def generate_wide(rng, size):
    threshold, needed = rng.choice([1, 2, 4, 5, 8, 12, 20, 50]), rng.choice([1, 2, 3, 5, 6, 8, 10, 15, 30])
    still, tokens = rng.random() < 0.7, []
    for _ in range(size):
        if still:
            movement = rng.choice([0, rng.randrange(threshold), threshold - 1, threshold])
            count = rng.choice([1, 2, needed // 2 + 1, needed, needed + 1, rng.randint(1, 2 * needed + 2)])
        else:
            movement = rng.choice([threshold, threshold + 1, threshold + 1, 2 * threshold, 2 * threshold + 1, 120])
            count = rng.choice([1, 1, 1, 2, 2, 3, 4, 12])
        token = f"{movement}x{count}" if count > 1 else str(movement)
        tokens.append(rng.choice(["?", "n/a", "--", "error", "off"]) if rng.random() < 0.08 else token)
        if rng.random() < 0.8:
            still = not still
    return dict(log=" ".join(tokens), threshold=threshold, min_length=needed)
