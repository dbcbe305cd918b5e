# A model wrote this function with switches, from examples/subjects.txt:106.
SUMMARY = (
    "Computes a thermostat's heating cost hour by hour. hours lists (scheduled temperature, manual "
    'override or None); the target is the override if there is one, and otherwise the scheduled '
    'temperature. An hour costs the degrees by which its target is above outside, if any, plus a charge '
    "for the change from the previous hour's target; the first hour has no such charge. Returns "
    '(target, cost) for each hour.'
)
RULES = {
    'HOLD': (
        'An override also holds in later hours without one, until a new override replaces it or the '
        'scheduled temperature differs from that of the hour before, which ends it for good.'
    ),
    'LIMIT': 'An override in force is brought to within 2 degrees of the hour\'s scheduled temperature.',
    'PREHEAT': (
        "An hour with no override in force aims 1 degree above its schedule if the next hour's scheduled "
        'temperature is higher.'
    ),
    'RAMP': 'As the last change to a target, it is cut to at most 2 above the previous hour\'s target.',
    'WARM_WALLS': (
        'An hour whose target equals those of both hours before it costs 1 less, not below 0, after all '
        'charges.'
    ),
    'RESTART': (
        'An hour whose target rises costs 2 more, outside any cap on the charge for a change, if the most '
        'recent change of target before it was a fall, however many steady hours lie between.'
    ),
}
CHOICES = {
    'RISES_ONLY': (
        'On: The charge for a change is the degrees risen, and nothing for a fall. Off: The charge for a '
        'change is the degrees risen or fallen.'
    ),
    'PER_DEGREE': 'On: The charge for a change is paid in full. Off: The charge for a change is at most 1.',
    'WARMER_ONLY': (
        "On: Before anything else, an override below its hour's scheduled temperature is treated as None, "
        'so it does not replace an override that is being held. Off: An override may be below the scheduled '
        'temperature.'
    ),
    'RUNNING': 'On: Each cost is shown as the total so far. Off: Each cost is shown on its own.',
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
def generate(rng, size):
    levels = [16, 18, 19, 21]
    scheduled, hours = rng.choice(levels), []
    for _ in range(size):
        if rng.random() < 0.35:
            scheduled = rng.choice(levels)
        hours.append((scheduled, scheduled + rng.choice([-3, -1, 1, 2, 3, 4]) if rng.random() < 0.27 else None))
    return dict(hours=hours, outside=rng.choice([10, 12, 14, 15, 17]))
