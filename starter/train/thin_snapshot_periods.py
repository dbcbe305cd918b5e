# A model wrote this function with switches, from examples/subjects.txt:157.
SUMMARY = (
    'Cuts `snapshots` (day, size), given in time order, into periods and keeps one snapshot of each. '
    'Normally a snapshot joins the latest period if its distance in days from that period is within the '
    'span, and otherwise starts a new one. The span starts as `span`. Of each period the largest '
    'snapshot is kept, leaving out any that a rule sets aside. Returns for each period (day kept, days '
    'of all its other snapshots in time order).'
)
RULES = {
    'SKIP_SAME': (
        "As the first step in picking a period's snapshot to keep, each snapshot with the same size as the "
        'one directly before it in the input is set aside, unless none would remain.'
    ),
    'THIN_OUT': (
        'While cutting, the span grows by 1 for good each time a snapshot starts a new period directly after '
        'a period with several snapshots.'
    ),
    'SHRINK': (
        'A snapshot less than half as large as the one directly before it starts a new period, however small '
        'the distance.'
    ),
    'SAME_DAY': (
        'A snapshot of the same day as the one directly before it always joins the latest period, whatever '
        'else applies.'
    ),
    'LONE': (
        'After all cutting, a period of one snapshot is added to the period directly before it if that was '
        'cut with several snapshots. Distance and sizes do not matter, and this happens before any snapshot '
        'is picked to be kept.'
    ),
    'SPACING': (
        "As the last step before a period's snapshot is picked, those at most 2 days after the day kept for "
        'the previous period in time are set aside, unless none would remain.'
    ),
}
CHOICES = {
    'FROM_FIRST': (
        'On: The distance from a period is measured from its first snapshot. Off: The distance from a period '
        'is measured from its last snapshot.'
    ),
    'INCLUSIVE': (
        'On: A distance equal to the span is within it. Off: Only a distance below the span is within it.'
    ),
    'NEWEST': (
        'On: Of equally large snapshots the latest is kept. Off: Of equally large snapshots the earliest is '
        'kept.'
    ),
    'LATEST_FIRST': 'On: The periods are returned latest first. Off: The periods are returned in time order.',
}

def thin_snapshot_periods(snapshots: list[tuple[int, int]], span: int) -> list[tuple[int, list[int]]]:
    periods = []
    for index, (day, size) in enumerate(snapshots):
        if periods:
            distance = day - snapshots[periods[-1][0] if FROM_FIRST else periods[-1][-1]][0]
            joins = distance <= span if INCLUSIVE else distance < span
            if SHRINK:
                if 2 * size < snapshots[index - 1][1]:
                    joins = False
            if SAME_DAY:
                if day == snapshots[index - 1][0]:
                    joins = True
            if joins:
                periods[-1].append(index)
                continue
            if THIN_OUT:
                if len(periods[-1]) > 1:
                    span += 1
        periods.append([index])
    if LONE:
        merged = []
        for i, period in enumerate(periods):
            if i and len(period) == 1 and len(periods[i - 1]) > 1:
                merged[-1] = merged[-1] + period
            else:
                merged.append(period)
        periods = merged
    result = []
    for period in periods:
        options = period
        if SKIP_SAME:
            options = [i for i in options if not i or snapshots[i][1] != snapshots[i - 1][1]] or options
        if SPACING:
            if result:
                options = [i for i in options if snapshots[i][0] > result[-1][0] + 2] or options
        kept = max(options, key=lambda i: (snapshots[i][1], i if NEWEST else -i))
        result.append((snapshots[kept][0], [snapshots[i][0] for i in period if i != kept]))
    return result[::-1] if LATEST_FIRST else result


# The generator of its calls.
INPUTS = (
    '`snapshots` is a non-empty list of pairs of whole numbers of at least 0, sorted by the first '
    'number, where either number may repeat, and `span` is a whole number of at least 1.'
)


def generate(rng, size):
    day, snapshots = rng.randint(1, 5), []
    for _ in range(size):
        again = snapshots and snapshots[-1][0] == day
        snapshots.append((day, rng.choice([2, 3, 3, 8] if again else [2, 4, 5, 7, 8, 8, 8])))
        day += rng.choice([0, 0, 0, 1, 1, 1, 1, 1, 2, 2, 2, 3, 5])
    return dict(snapshots=snapshots, span=rng.choice([2, 2, 3, 4]))


def generate_wide(rng, size):
    span = rng.choice([1, 2, 3, 5, 6, 7, 10, 14, 30])
    base = rng.choice([1, 3, 6, 15, 60, 450])
    sizes = [base, 2 * base, 2 * base, 2 * base + 1, rng.randint(0, base), rng.randint(base, 4 * base)]
    day, snapshots = rng.choice([0, rng.randint(1, 30), rng.randint(30, 400)]), []
    for _ in range(size):
        snapshots.append((day, rng.choice(sizes)))
        day += rng.choice([0, 1, 1, 2, span // 3, span // 2, span - 1, span, span + 1, 2 * span + 1])
    return dict(snapshots=snapshots, span=span)
