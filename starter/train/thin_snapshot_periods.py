# A model wrote this function with switches, from examples/subjects.txt:157.
SUMMARY = (
    'Cuts snapshots (day, size), given in time order, into periods and keeps one of each. A snapshot '
    'joins the latest period if its distance in days from that period is within the span, and otherwise '
    'starts a new one. Of each period the largest snapshot is kept. Returns (day kept, days of the '
    'others in order) for each period.'
)
RULES = {
    'SKIP_SAME': (
        "When a period's snapshot is picked, those with the same size as the one directly before them in "
        'the input are set aside first, unless none would remain.'
    ),
    'THIN_OUT': (
        'While cutting, the span grows by 1 for good each time a snapshot starts a new period after a '
        'period with several snapshots.'
    ),
    'SHRINK': 'A snapshot less than half as large as the one directly before it always starts a new period.',
    'SAME_DAY': (
        'A snapshot of the same day as the one directly before it always joins the latest period, whatever '
        'else applies.'
    ),
    'LONE': (
        'After cutting and before picking, a period of one snapshot is added to the period directly before '
        'it if that had several snapshots as cut, whatever the distance or sizes.'
    ),
    'SPACING': (
        "Just before a period's pick, snapshots at most 2 days after the day kept for the period before are "
        'set aside, unless none would remain.'
    ),
}
CHOICES = {
    'FROM_FIRST': (
        "On: The distance is measured from a period's first snapshot. Off: The distance is measured from a "
        "period's last snapshot."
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
def generate(rng, size):
    day, snapshots = rng.randint(1, 5), []
    for _ in range(size):
        snapshots.append((day, rng.choice([2, 4, 4, 5, 8, 8, 8])))
        day += rng.choice([0, 1, 1, 1, 2, 2, 3, 4, 6])
    return dict(snapshots=snapshots, span=rng.randint(2, 4))
