# A model wrote this function with switches, from examples/subjects.txt:36.
SUMMARY = (
    "Turns car park events (plate, 'in' or 'out', hour), taken in input order, into billing lines. An "
    "exit closes its plate's open stay and is ignored without one. A stay of positive length is split "
    'into pieces of at most period hours, period being at least 1, and each piece costs 1 per hour. '
    'Returns (plate, start, end, charge) for each piece, in order of exit; stays that remain open are '
    'not billed.'
)
RULES = {
    'FIRST_FREE': 'The first piece billed to each plate costs 1 less, not below 0.',
    'QUICK_RETURN': (
        "An entry no later than 1 hour after the end of that plate's latest closed stay, including one "
        'billed without an entry and one without positive length, counts as made at that end.'
    ),
    'ABSORB': (
        'A last piece of exactly 1 hour is joined to the piece before it in the same stay, which may then '
        'exceed period.'
    ),
    'LOYALTY': (
        'A piece costs 1 less, not below 0, if its plate has been billed for at least two pieces already.'
    ),
    'BUSY': (
        'The last piece of a stay costs 2 more if another car is still inside at the exit, added after all '
        'discounts.'
    ),
    'LOST_TICKET': (
        'An exit without an open stay is billed as a stay that ends as usual for that exit and starts '
        'period hours before that end, but no earlier than hour 0.'
    ),
}
CHOICES = {
    'CLOCK_CUTS': (
        'On: Stays are cut at hours that are multiples of period. Off: Stays are cut every period hours '
        'from their start.'
    ),
    'RESTART': (
        'On: An entry of a plate that is already inside replaces its start. Off: An entry of a plate that '
        'is already inside is ignored.'
    ),
    'EXIT_HOUR': (
        'On: The hour of the exit is billed too, so a stay ends at that hour plus 1. Off: A stay ends at '
        'the hour of its exit.'
    ),
    'BY_PLATE': (
        'On: The lines are finally sorted by plate, otherwise keeping their order. Off: The lines stay in '
        'order of exit.'
    ),
}

from typing import Literal


def bill_parking_stays(events: list[tuple[str, Literal["in", "out"], int]], period: int) -> list[tuple[str, int, int, int]]:
    inside = {}
    lines = []
    if QUICK_RETURN:
        ends = {}
    for plate, kind, hour in events:
        if kind == "in":
            if QUICK_RETURN:
                if plate in ends and hour <= ends[plate] + 1:
                    hour = ends[plate]
            if RESTART:
                inside[plate] = hour
            else:
                inside.setdefault(plate, hour)
            continue
        end = hour + 1 if EXIT_HOUR else hour
        if LOST_TICKET:
            inside.setdefault(plate, max(0, end - period))
        if plate not in inside:
            continue
        start = inside.pop(plate)
        if QUICK_RETURN:
            ends[plate] = end
        while start < end:
            stop = min(end, start - start % period + period if CLOCK_CUTS else start + period)
            if ABSORB:
                if end - stop == 1:
                    stop = end
            charge = stop - start
            if FIRST_FREE:
                if all(line[0] != plate for line in lines):
                    charge -= 1
            if LOYALTY:
                if sum(line[0] == plate for line in lines) >= 2:
                    charge -= 1
            if BUSY:
                if stop == end and inside:
                    charge += 2
            lines.append((plate, start, stop, charge))
            start = stop
    if BY_PLATE:
        lines.sort(key=lambda line: line[0])
    return lines


# The generator of its calls.
def generate(rng, size):
    plates = rng.sample(["AB1", "CD2", "EF3", "GH4"], rng.choice([2, 2, 3]))
    inside, events, hour = set(), [], rng.randint(0, 8)
    for _ in range(size):
        plate = events[-1][0] if events and rng.random() < 0.3 else rng.choice(plates)
        kind = "out" if (plate in inside) != (rng.random() < 0.18) else "in"
        hour += rng.choice([1, 2, 3, 4]) if kind == "out" else rng.choice([0, 1, 1, 2])
        inside = inside - {plate} if kind == "out" else inside | {plate}
        events.append((plate, kind, hour))
    return dict(events=events, period=rng.randint(2, 4))
