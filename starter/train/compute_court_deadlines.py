# A model wrote this function with switches, from examples/subjects.txt:59.
SUMMARY = (
    "Reads a clerk's space-separated `periods` and returns (token, deadline) for each valid token. Days "
    'are whole numbers, and `closed` lists those that are not working days. Unless a rule says otherwise, '
    "'Nd' runs N calendar days and 'Nw' runs N working days, counted from the day after the period's "
    'base. N is a whole number, 0 included, and other tokens are ignored. A period that runs 0 days ends '
    'on its base. The first base comes from `start`, and each later one from the previous deadline. The '
    'deadline is the day on which the period ends, but one that falls on a closed day is moved to a '
    'working day.'
)
RULES = {
    'SHORT_WORKING': (
        'A calendar period written with at most 2 days is treated as a working-day period for all purposes. '
        'The written number decides, before any rule changes the length.'
    ),
    'REPEAT_HALVES': 'A token identical to the previous valid token runs only half its days, rounded up.',
    'GRACE': (
        'After a deadline has been moved, in either direction and for any reason, the next period runs 1 day '
        'longer. This day is added after any rule that shortens the period.'
    ),
    'EVE': (
        'A working day directly before a closed day cannot be a deadline, and is treated as closed when '
        'deadlines are moved. It still counts as a working day when a period is counted.'
    ),
    'RECESS': (
        'A period counted in calendar days is extended by 1 day if two consecutive days listed in `closed` '
        'both lie after its base and no later than its end. This is done only once, before its deadline is '
        'moved.'
    ),
    'AFTER_BREAK': (
        "If the day before a period's base is listed in `closed`, the base is put 1 day later. This is done "
        'once per period, the first included, after any other change to the base and before days are counted.'
    ),
}
CHOICES = {
    'FORWARD': (
        'On: A deadline that must be moved goes to the next day that can be a deadline. Off: A deadline that '
        "must be moved goes back to the latest day after the period's base that can be a deadline. If there "
        'is no such earlier day, it goes forward to the next day that can be one.'
    ),
    'FROM_MOVED': (
        'On: When a deadline is moved, the next base comes from the day to which it was moved. Off: When a '
        'deadline is moved, the next base comes from the day on which it fell before the move.'
    ),
    'COUNT_START': (
        'On: The first base is normally `start` - 1, so that `start` itself is the first day counted. Off: '
        'The first base is normally `start`, so that counting begins on the day after it.'
    ),
    'DAY_AFTER': (
        'On: Each base after the first is normally the day after the previous deadline. Off: Each base after '
        'the first is normally the very day of the previous deadline.'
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
INPUTS = (
    '`periods` is a non-empty text of tokens with single spaces between them, each a whole number of at '
    "least 0 followed by 'd' or 'w', or now and then a lower-case word or a bare number; `start` is a "
    'whole number of at least 1; `closed` is a possibly empty rising list of distinct whole numbers of at '
    'least 1.'
)


def generate(rng, size):
    pool = ["1d", "2d", "3d", "4d", "5d", "6d", "1w", "2w", "3w"]
    tokens = []
    for _ in range(size):
        tokens.append(tokens[-1] if tokens and rng.random() < 0.22 else rng.choice(pool))
    start = rng.randint(1, 5)
    closed = [day for day in range(1, min(50, 8 + 4 * size)) if day % 7 in (6, 0) or rng.random() < 0.07]
    return dict(periods=" ".join(tokens), start=start, closed=closed)


def generate_wide(rng, size):
    tokens = []
    for _ in range(size):
        token = f"{rng.choice([0, 1, 2, 2, 3, 5, 7, 10, 14, rng.randint(4, 30)])}{rng.choice('ddw')}"
        if rng.random() < 0.07:
            token = rng.choice(["stayed", "adjourned", "tbd", "then", "appeal", "reply", "14", "30"])
        tokens.append(tokens[-1] if tokens and rng.random() < 0.22 else token)
    start, weekend = rng.choice([1, rng.randint(2, 30), rng.randint(30, 365)]), rng.randrange(7)
    days = range(max(1, start - 3), start + 25 + 9 * size)
    recess = rng.choice(days)
    holidays = [*range(recess, recess + rng.choice([0, 4, 10])), *rng.sample(days, len(days) // 20)]
    closed = [day for day in days if (day + weekend) % 7 < 2 or day in holidays] if rng.random() < 0.95 else []
    return dict(periods=" ".join(tokens), start=start, closed=closed)
