# A model wrote this function with switches, from examples/subjects.txt:59.
SUMMARY = (
    "Reads a clerk's space-separated periods and returns (token, deadline) for each. 'Nd' runs N "
    "calendar days and 'Nw' runs N working days from a base day, where N is a whole number, 0 included; "
    'other tokens are ignored. A period that runs 0 days ends on its base. The base is start at first '
    'and then the previous deadline. closed lists the days that are not working days. A deadline that '
    'falls on a closed day is moved to a working day.'
)
RULES = {
    'SHORT_WORKING': (
        'A calendar period written with at most 2 days, before any halving or lengthening, is treated as a '
        'working-day period for all purposes.'
    ),
    'REPEAT_HALVES': 'A token identical to the previous valid token runs only half its days, rounded up.',
    'GRACE': (
        'After a deadline has been moved in either direction, for any reason, the next period runs 1 day '
        'longer, added after any halving.'
    ),
    'EVE': (
        'A working day directly before a closed day cannot be a deadline and is treated as closed when '
        'moving deadlines, though it still counts as a working day.'
    ),
    'RECESS': (
        'A period counted in calendar days is extended by 1 day, once and before its deadline is moved, if '
        'two consecutive days listed in closed both lie after its base and no later than its end.'
    ),
    'AFTER_BREAK': (
        "If the day before a period's base is listed in closed, the base is put 1 day later, once, before "
        'anything is counted; this also holds for the first period.'
    ),
}
CHOICES = {
    'FORWARD': (
        'On: A deadline on a day that cannot be one is moved to the next possible day. Off: Such a deadline '
        "is moved to the latest possible earlier day that is after the period's base, or to the next "
        'possible day if there is none.'
    ),
    'FROM_MOVED': (
        'On: The next base is the deadline after it was moved. Off: The next base is the deadline before it '
        'was moved.'
    ),
    'COUNT_START': (
        'On: The day start itself is the first day counted, so the first base is start - 1. Off: Counting '
        'begins on the day after start.'
    ),
    'DAY_AFTER': (
        'On: Each later base is one day later than the previous deadline would make it. Off: Each later '
        'period is counted straight on from its base.'
    ),
}

import re


def compute_court_deadlines(periods: str, start: int, closed: list[int]) -> list[tuple[str, int]]:
    deadlines = []
    base = start - 1 if COUNT_START else start
    barred = set(closed)
    if EVE:
        barred |= {day - 1 for day in closed}
    if GRACE:
        moved = False
    for token in periods.split():
        if not re.fullmatch(r"[0-9]+[dw]", token):
            continue
        length, working = int(token[:-1]), token[-1] == "w"
        if SHORT_WORKING:
            working = working or length <= 2
        if REPEAT_HALVES:
            if deadlines and deadlines[-1][0] == token:
                length = (length + 1) // 2
        if GRACE:
            if moved:
                length += 1
        if AFTER_BREAK:
            if base - 1 in closed:
                base += 1
        end = base
        while length > 0:
            end += 1
            if not working or end not in closed:
                length -= 1
        if RECESS:
            if not working and any(day in closed and day + 1 in closed for day in range(base + 1, end)):
                end += 1
        due = end
        if not FORWARD:
            due = max((day for day in range(base + 1, end + 1) if day not in barred), default=end)
        while due in barred:
            due += 1
        if GRACE:
            moved = due != end
        deadlines.append((token, due))
        base = due if FROM_MOVED else end
        if DAY_AFTER:
            base += 1
    return deadlines


# The generator of its calls.
def generate(rng, size):
    tokens = []
    for _ in range(size):
        tokens.append(tokens[-1] if tokens and rng.random() < 0.22 else rng.choice(["1d", "2d", "3d", "4d", "5d", "6d", "1w", "2w", "3w"]))
    start = rng.randint(1, 5)
    closed = [day for day in range(1, min(50, 8 + 4 * size)) if day % 7 in (6, 0) or rng.random() < 0.07]
    return dict(periods=" ".join(tokens), start=start, closed=closed)
