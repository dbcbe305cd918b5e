# A model wrote this function with switches, from examples/subjects.txt:106.
SUMMARY = (
    "Computes a thermostat's heating cost hour by hour. `hours` lists (scheduled temperature, manual "
    "override or None). An hour's target is normally the override in force, or the scheduled temperature "
    'if there is none. An override is normally in force for its own hour only. An hour normally costs '
    'the degrees by which its target is above `outside`, if any, plus a charge for the change from the '
    "previous hour's target. The first hour has no charge for a change. Returns (target, cost) for each "
    'hour.'
)
RULES = {
    'HOLD': (
        'An override stays in force in later hours that have none. It ends for good when a new override '
        'replaces it, or when the scheduled temperature differs from that of the hour before.'
    ),
    'LIMIT': "An override in force is brought to within 2 degrees of the hour's scheduled temperature.",
    'PREHEAT': (
        'An hour with no override in force has a target 1 degree above its scheduled temperature if the next '
        "hour's scheduled temperature is higher."
    ),
    'RAMP': "As the last change to a target, it is cut to at most 2 above the previous hour's target.",
    'WARM_WALLS': (
        'An hour whose target equals those of both hours before it costs 1 less, but not below 0. This comes '
        'after all charges.'
    ),
    'RESTART': (
        'An hour whose target rises costs 2 more if the most recent earlier change of target was a fall, '
        'however long ago. These 2 are not part of the charge for the change.'
    ),
}
CHOICES = {
    'RISES_ONLY': (
        'On: The charge for a change counts the degrees risen, and nothing for a fall. Off: The charge for a '
        'change counts the degrees risen or fallen.'
    ),
    'PER_DEGREE': (
        'On: The charge for a change is 1 for each degree that counts, with no upper limit. Off: The charge '
        'for a change is at most 1, however many degrees count.'
    ),
    'WARMER_ONLY': (
        "On: Before anything else, an override below its hour's scheduled temperature is treated as if it "
        'were None. Off: An override may be below the scheduled temperature.'
    ),
    'RUNNING': (
        'On: The cost shown for an hour is the total up to and including that hour. Off: The cost shown for '
        "an hour is that hour's own cost."
    ),
}

from typing import Optional


def price_heating_hours(hours: list[tuple[int, Optional[int]]], outside: int) -> list[tuple[int, int]]:
    bill = []
    if HOLD:
        held = None
    if RESTART:
        fell = False
    for scheduled, override in hours:
        if WARMER_ONLY:
            if override is not None and override < scheduled:
                override = None
        if HOLD:
            if override is None and bill and hours[len(bill) - 1][0] == scheduled:
                override = held
            held = override
        target = scheduled if override is None else override
        if LIMIT:
            target = max(scheduled - 2, min(scheduled + 2, target))
        if PREHEAT:
            if override is None and len(bill) + 1 < len(hours) and hours[len(bill) + 1][0] > scheduled:
                target += 1
        if RAMP:
            if bill:
                target = min(target, bill[-1][0] + 2)
        change = target - bill[-1][0] if bill else 0
        charge = max(0, change) if RISES_ONLY else abs(change)
        cost = max(0, target - outside) + (charge if PER_DEGREE else min(1, charge))
        if RESTART:
            if change > 0 and fell:
                cost += 2
            if change:
                fell = change < 0
        if WARM_WALLS:
            if len(bill) >= 2 and bill[-2][0] == bill[-1][0] == target:
                cost = max(0, cost - 1)
        if RUNNING:
            if bill:
                cost += bill[-1][1]
        bill.append((target, cost))
    return bill


# The generator of its calls.
INPUTS = (
    '`hours` is a non-empty list of pairs of a whole number of at least 5 and either None or another '
    'such number, which may be lower, equal or higher, and `outside` is a whole number that may be 0 or '
    'negative.'
)


def generate(rng, size):
    levels = [16, 18, 19, 21]
    scheduled, hours = rng.choice(levels), []
    for _ in range(size):
        if rng.random() < 0.35:
            scheduled = rng.choice(levels)
        hours.append((scheduled, scheduled + rng.choice([-3, -1, 1, 2, 3, 4]) if rng.random() < 0.27 else None))
    return dict(hours=hours, outside=rng.choice([10, 12, 14, 15, 17]))


def generate_wide(rng, size):
    low = rng.choice([5, 8, 12, 17, 20, 23, 58, 64])
    levels = [low] + [low + rise for rise in rng.sample(range(1, 12), rng.randint(1, 4))]
    scheduled, hours = rng.choice(levels), []
    for _ in range(size):
        if rng.random() < 0.33:
            scheduled = rng.choice(levels)
        override = max(5, scheduled + rng.choice([-8, -5, -3, -2, -1, 0, 1, 2, 3, 5, 7, 10]))
        hours.append((scheduled, override if rng.random() < 0.27 else None))
    return dict(hours=hours, outside=rng.choice([0, rng.randint(-25, -1), low - 4, low, low + 2, low + 6]))
