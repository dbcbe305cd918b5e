# A model wrote this function with switches, from examples/subjects.txt:82.
SUMMARY = (
    'Seats candidates (name, class), in order, along one row of seats numbered from 0. Layers of '
    '(class, gap) settings are applied in order, later layers overriding earlier ones, and a class '
    'without a setting has gap 0. Each candidate takes the first free seat in search order that is far '
    "enough from every seated classmate, judged by the class's gap. Returns (name, seat or None) for "
    'each candidate.'
)
RULES = {
    'ONE_STEP': 'A layer\'s setting that would lower a class\'s gap by more than 1 lowers it by exactly 1.',
    'LOCK': (
        'Once the setting that counts in a layer, as written, equals the gap that earlier layers left for '
        'that class, later layers cannot change it; the default gap of a class without an earlier setting '
        'does not count.'
    ),
    'RELAX': (
        'If no free seat is far enough, the candidate tries once more with a gap 1 lower, for that '
        'candidate only and with the same preferences.'
    ),
    'RESUME': (
        'The search begins after the most recently given seat and wraps round, instead of beginning at the '
        'end where it normally starts.'
    ),
    'ELBOW_ROOM': (
        'Of the seats that are far enough, those with no occupied neighbour are preferred, if there are '
        'any.'
    ),
    'SHRINK': (
        'Each candidate left without a seat lowers the gap of that class by 1 for all later candidates.'
    ),
}
CHOICES = {
    'LAST_ENTRY': (
        'On: Within a layer the last setting of a class counts. Off: Within a layer the first setting of a '
        'class counts.'
    ),
    'SEATS_BETWEEN': (
        'On: A seat is far enough if the seat numbers differ by more than the gap. Off: A seat is far '
        'enough if the seat numbers differ by at least the gap.'
    ),
    'FROM_LOW': 'On: Seats are searched in rising order. Off: Seats are searched in falling order.',
    'STRICT_FIRST': (
        'On: Candidates are handled and returned from the largest layered gap to the smallest, in input '
        'order on ties. Off: Candidates are handled and returned in input order.'
    ),
}

from typing import Optional


def seat_exam_candidates(candidates: list[tuple[str, str]], layers: list[list[tuple[str, int]]], seats: int) -> list[tuple[str, Optional[int]]]:
    gaps = {}
    if LOCK:
        locked = set()
    for layer in layers:
        for group, gap in dict(layer if LAST_ENTRY else reversed(layer)).items():
            if LOCK:
                if group in locked:
                    continue
                if gaps.get(group) == gap:
                    locked.add(group)
            if ONE_STEP:
                gap = max(gap, gaps.get(group, 0) - 1)
            gaps[group] = gap
    order = list(range(seats)) if FROM_LOW else list(reversed(range(seats)))
    taken = {}
    seating = []
    for name, group in (sorted(candidates, key=lambda candidate: -gaps.get(candidate[1], 0)) if STRICT_FIRST else candidates):
        distance = gaps.get(group, 0) + 1 if SEATS_BETWEEN else gaps.get(group, 0)
        mates = [seat for seat in taken if taken[seat] == group]
        options = [seat for seat in order if seat not in taken and all(abs(seat - mate) >= distance for mate in mates)]
        if RELAX:
            options = options or [seat for seat in order if seat not in taken and all(abs(seat - mate) >= distance - 1 for mate in mates)]
        if ELBOW_ROOM:
            options = [seat for seat in options if seat - 1 not in taken and seat + 1 not in taken] or options
        if options:
            taken[options[0]] = group
            if RESUME:
                cut = order.index(options[0]) + 1
                order = order[cut:] + order[:cut]
        if SHRINK:
            if not options:
                gaps[group] = gaps.get(group, 0) - 1
        seating.append((name, options[0] if options else None))
    return seating


# The generator of its calls.
def generate(rng, size):
    groups = rng.sample(["7A", "7B", "8A", "8B"], rng.randint(2, 3))
    names = rng.sample("Ann Bo Cy Dee Eli Fay Gus Hal Ida Jo Kit Lu Max Ned Oz Pia Ray Sam Tia Uma".split(), size)
    candidates = [(name, rng.choice(groups + groups[:1])) for name in names]
    layers = [[(rng.choice(groups + groups[:1]), rng.choice([0, 1, 2, 4, 4, 4])) for _ in range(rng.randint(1, 3))] for _ in range(rng.randint(2, 4))]
    return dict(candidates=candidates, layers=layers, seats=size + rng.randint(0, 4))
