# A model wrote this function with switches, from examples/subjects.txt:203.
SUMMARY = (
    "Reads a movement log of space-separated tokens: 'm' is one minute with movement m, and 'mxn' is n "
    'such minutes, m and n being whole numbers; other tokens are ignored. Minutes count from 0. Runs of '
    'still minutes, judged by threshold, are periods, and those that are too short for min_length are '
    'dropped. Returns (first minute, length) of each period.'
)
RULES = {
    'DEEP': 'The threshold is 1 higher for a minute directly after two still minutes.',
    'AFTERSHOCK': (
        'A minute directly after one whose movement is more than twice the given threshold is never still.'
    ),
    'BRIDGE': (
        'Before lengths are checked, runs separated by a single minute are joined with it, if the earlier '
        'run, including anything joined to it, is at least 2 minutes long.'
    ),
    'ONSET': (
        'After any joining and before lengths are checked, a run loses its first minute if it is the first '
        'run or more than 2 minutes lie between it and the run before it; all are judged at once, and an '
        'emptied run is dropped.'
    ),
    'DOZE': (
        'A run that is too short is kept if at most 2 minutes lie between it, after any loss of its first '
        'minute, and the latest kept period, even one kept in this way.'
    ),
    'UNFINISHED': 'A run that reaches the end of the log needs only half of min_length, rounded down.',
}
CHOICES = {
    'AT_THRESHOLD': (
        'On: Movement equal to the threshold is still. Off: Only movement below the threshold is still.'
    ),
    'AT_LENGTH': (
        'On: A run of exactly the needed length is long enough. Off: A run must exceed the needed length.'
    ),
    'KEEP_TIME': (
        'On: An ignored token is instead one more minute like the minute before it, if there is one. Off: '
        'An ignored token takes no time.'
    ),
    'LONGEST_FIRST': (
        'On: Periods are returned from longest to shortest, in time order on ties. Off: Periods are '
        'returned in time order.'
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
