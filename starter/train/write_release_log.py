# A model wrote this function with switches, from examples/subjects.txt:225.
SUMMARY = (
    "Writes a dam's release log. For each day the inflow is added to the level, and the dam releases "
    'what lies above target, up to max_release, which lowers the level. Each day is written as the '
    'amount released, and the entries are joined by single spaces.'
)
RULES = {
    'RAMP': 'A release is at most 2 more than the day before, the release before the first day being 0.',
    'FORECAST': (
        'The target is 2 lower, not below 0, on a day whose next day has an inflow above max_release.'
    ),
    'NO_TRICKLE': 'A release of exactly 1, after all limits, becomes 0.',
    'SPILL': (
        'If the level after the release is more than max_release above the given target, it falls to '
        "exactly target plus max_release and '!' is added at the end of the day's entry; the spill is no "
        'part of the release.'
    ),
    'DELTA': (
        'A release that is exactly 1 above or below that of the day before, if there is one, is written as '
        "'+' or '-' respectively instead of its number, also if it is 0."
    ),
    'RUNS': (
        'At the very end, two or more entries in a row with exactly the same text, marks included, are '
        "written once, followed by 'x' and their number."
    ),
}
CHOICES = {
    'INFLOW_FIRST': (
        "On: A day's inflow is added before its release. Off: A day's inflow is added only after its "
        'release and any spill.'
    ),
    'HALF': (
        'On: The dam aims to release half of what lies above the target, rounded up. Off: The dam aims to '
        'release all that lies above the target.'
    ),
    'DOT_ZERO': 'On: The number 0 is written as \'.\'. Off: The number 0 is written as \'0\'.',
    'NEWEST_FIRST': (
        "On: The days' entries are listed from last to first, once each has been formed. Off: The days' "
        'entries are listed from first to last.'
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
def generate(rng, size):
    target = rng.randint(8, 15)
    max_release = rng.randint(3, 5)
    inflows = [rng.choice([0, 0, 0, 1, 1, 2, 3, max_release, max_release + 1, 2 * max_release + 2]) for _ in range(size)]
    return dict(inflows=inflows, level=target + rng.randint(-3, 4), target=target, max_release=max_release)
