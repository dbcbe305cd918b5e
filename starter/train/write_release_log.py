# A model wrote this function with switches, from examples/subjects.txt:225.
SUMMARY = (
    "Writes a dam's release log. The water level starts at `level`, and `inflows` gives each day's inflow, "
    'which is added to the level. Each day the dam aims to release water that lies above the target, which '
    "is normally `target`. The release is limited to `max_release`, and lowers the level. A day's entry is "
    'normally the amount released. Returns the entries joined by single spaces.'
)
RULES = {
    'RAMP': (
        'A release is at most 2 more than the release of the day before, which counts as 0 for the first '
        'day.'
    ),
    'FORECAST': (
        'The target is 2 lower, not below 0, on a day whose next day has an inflow above `max_release`.'
    ),
    'NO_TRICKLE': 'A release of exactly 1, after all limits, becomes 0.',
    'SPILL': (
        'If the level directly after the release is above `target` + `max_release`, it falls to exactly '
        "that sum, and '!' is added at the end of the day's entry. The water lost this way is no part of "
        'the release.'
    ),
    'DELTA': (
        "A release that is exactly 1 above that of the day before is written as '+', and one exactly 1 "
        "below as '-', in place of its amount. This holds even for a release of 0, but never on the first "
        'day.'
    ),
    'RUNS': (
        'As the last step before joining, two or more entries in a row whose whole text is the same are '
        "written once, followed by 'x' and their count."
    ),
}
CHOICES = {
    'INFLOW_FIRST': (
        "On: A day's inflow is added before its release. Off: A day's inflow is added only at the end of "
        'the day, after its release and anything else that lowers the level.'
    ),
    'HALF': (
        'On: The dam aims to release half of what lies above the target, rounded up. Off: The dam aims to '
        'release all that lies above the target.'
    ),
    'DOT_ZERO': "On: An amount of 0 is written as '.'. Off: An amount of 0 is written as '0'.",
    'NEWEST_FIRST': (
        'On: The entries are listed from the last day to the first. Off: The entries are listed from the '
        'first day to the last.'
    ),
}

def write_release_log(inflows: list[int], level: int, target: int, max_release: int) -> str:
    entries = []
    if RAMP or DELTA:
        previous = 0
    for day, inflow in enumerate(inflows):
        if INFLOW_FIRST:
            level += inflow
        aim = target
        if FORECAST:
            if day + 1 < len(inflows) and inflows[day + 1] > max_release:
                aim = max(0, aim - 2)
        surplus = max(0, level - aim)
        release = min(max_release, (surplus + 1) // 2 if HALF else surplus)
        if RAMP:
            release = min(release, previous + 2)
        if NO_TRICKLE:
            if release == 1:
                release = 0
        level -= release
        entry = str(release or ".") if DOT_ZERO else str(release)
        if DELTA:
            if entries and abs(release - previous) == 1:
                entry = "+" if release > previous else "-"
        if SPILL:
            if level > target + max_release:
                level = target + max_release
                entry += "!"
        if not INFLOW_FIRST:
            level += inflow
        if RAMP or DELTA:
            previous = release
        entries.append(entry)
    if NEWEST_FIRST:
        entries.reverse()
    if RUNS:
        from itertools import groupby
        runs = [(entry, len(list(group))) for entry, group in groupby(entries)]
        entries = [entry if count == 1 else f"{entry}x{count}" for entry, count in runs]
    return " ".join(entries)


# The generator of its calls.
INPUTS = (
    '`inflows` is a non-empty list of whole numbers of at least 0, `level` and `target` are whole numbers '
    'of at least 0, and `max_release` is a whole number of at least 1.'
)


def generate(rng, size):
    target = rng.randint(8, 15)
    max_release = rng.randint(3, 5)
    amounts = [0, 0, 0, 1, 1, 2, 3, max_release, max_release + 1, 2 * max_release + 2]
    inflows = [rng.choice(amounts) for _ in range(size)]
    return dict(inflows=inflows, level=target + rng.randint(-3, 4), target=target, max_release=max_release)


def generate_wide(rng, size):
    target = rng.choice([rng.randint(0, 3), rng.randint(4, 30), rng.randint(16, 80), rng.randint(80, 500)])
    max_release = rng.choice([1, 2, 4, 6, 7, 8, 10, 12, 20, 35])
    usual = rng.randint(0, max_release)
    amounts = [0, 0, 0, 1, usual, usual, usual + 1, max_release, max_release + 1, rng.randint(2, 3 * max_release + 2)]
    inflows = [rng.choice(amounts) for _ in range(size)]
    level = max(0, target + rng.randint(-max_release - 2, 2 * max_release))
    return dict(inflows=inflows, level=level, target=target, max_release=max_release)
