# A model wrote this function with switches, from examples/subjects.txt:36.
SUMMARY = (
    "Turns car park `events` (plate, 'in' or 'out', hour), taken in input order, into billing lines. An "
    "entry opens a stay for its plate, normally starting at that hour. An exit closes its plate's open "
    'stay, and is normally ignored without one. A closed stay of positive length is cut into pieces, '
    'normally of at most `period` hours. A piece normally costs 1 per hour. Returns a line (plate, start, '
    'end, charge) for each piece, with the pieces of one stay in order of time. Stays that remain open are '
    'not billed.'
)
RULES = {
    'FIRST_FREE': 'The first piece billed to each plate costs 1 less, not below 0.',
    'QUICK_RETURN': (
        "An entry no later than 1 hour after the end of its plate's latest closed stay counts as made at "
        'that end. Every closed stay counts here, even one without positive length or one that was billed '
        'without an entry.'
    ),
    'ABSORB': (
        "If a stay's last piece is exactly 1 hour long, it is joined to the piece before it in that stay, "
        'if there is one. The joined piece may be longer than `period`.'
    ),
    'LOYALTY': (
        'A piece costs 1 less, not below 0, if its plate has been billed for at least two pieces already.'
    ),
    'BUSY': (
        'The last piece of a stay costs 2 more if another plate has an open stay at the exit. This is added '
        'after any discount.'
    ),
    'LOST_TICKET': (
        'An exit without an open stay is billed as a closed stay. That stay ends as usual for the exit, and '
        'starts `period` hours before its end, but no earlier than hour 0.'
    ),
}
CHOICES = {
    'CLOCK_CUTS': (
        'On: Stays are cut at hours that are multiples of `period`. Off: Stays are cut every `period` hours '
        'from their start.'
    ),
    'RESTART': (
        'On: An entry of a plate that already has an open stay replaces the start of that stay. Off: An '
        'entry of a plate that already has an open stay is ignored.'
    ),
    'EXIT_HOUR': 'On: A stay ends at the hour of its exit plus 1. Off: A stay ends at the hour of its exit.',
    'BY_PLATE': (
        'On: The lines are returned sorted by plate, and in order of exit for the same plate. Off: The '
        'lines are returned in order of exit.'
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
INPUTS = (
    "`events` is a non-empty list of (text of capital letters and digits, 'in' or 'out', whole number of at "
    "least 0) in which the numbers never fall and a text's 'in' and 'out' need not alternate, and `period` "
    'is a whole number of at least 1.'
)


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


def generate_wide(rng, size):
    plates = ["KX19TRV", "LM70ABC", "7HGT482", "BD51SMR", "WOB882", "TAXI4", "PN08XYL", "MZ3041", "4RTS915"]
    plates = rng.sample(plates, rng.randint(1, 2 + size // 6))
    period = rng.choice([1, 2, 3, 5, 6, 8, 12, 24])
    inside, events, hour = {}, [], rng.choice([0, rng.randint(0, 23), rng.randint(24, 200)])
    for _ in range(size + 1):
        plate = events[-1][0] if events and rng.random() < 0.35 else rng.choice(plates)
        kind = "out" if inside.get(plate, False) != (rng.random() < 0.18) else "in"
        if kind == "out":
            hour += rng.choice([0, 1, period, period + 1, rng.randint(1, 2 * period + 1)])
        elif events:
            hour += rng.choice([0, 1, 1, 2, rng.randint(0, period)])
        inside[plate] = kind == "in"
        events.append((plate, kind, hour))
    return dict(events=events, period=period)
