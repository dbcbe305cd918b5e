# A model wrote this function with switches, from examples/subjects.txt:82.
SUMMARY = (
    'Seats `candidates` (name, class) one by one along a row of `seats` seats, numbered from 0. First the '
    '`layers` of (class, gap) settings are applied in order. In each layer one setting per class counts, and '
    'it normally overrides earlier layers. A class without a setting has gap 0. The seats are searched in '
    'one direction, and each candidate normally takes the first free seat that is far enough from every '
    "seated classmate, judged by the class's gap. Returns (name, seat) for each candidate, with None for one "
    'who gets no seat.'
)
RULES = {
    'ONE_STEP': "A layer's setting that would lower a class's gap by more than 1 lowers it by exactly 1.",
    'LOCK': (
        "A class's gap is locked once the setting that counts in a layer, as written, equals the gap that "
        'earlier layers left for that class. Later layers cannot change a locked gap. The default 0 of a '
        'class without an earlier setting locks nothing.'
    ),
    'RELAX': (
        'If no free seat is far enough, the candidate searches once more in the same way with a gap 1 lower. '
        'The lower gap holds for that candidate only.'
    ),
    'RESUME': (
        'Once a seat has been given, each search begins directly after the most recently given seat, in the '
        'direction of the search, and wraps round at the end of the row.'
    ),
    'ELBOW_ROOM': (
        'Of the free seats that are far enough, those with no occupied neighbour are preferred, if there are '
        'any.'
    ),
    'SHRINK': (
        'Each candidate left without a seat lowers the gap of their class by 1 for all later candidates.'
    ),
}
CHOICES = {
    'LAST_ENTRY': (
        'On: Within a layer the last setting of a class counts. Off: Within a layer the first setting of a '
        'class counts.'
    ),
    'SEATS_BETWEEN': (
        "On: A seat is far enough from a classmate's if the two seat numbers differ by more than the gap. "
        "Off: A seat is far enough from a classmate's if the two seat numbers differ by at least the gap."
    ),
    'FROM_LOW': (
        'On: Seats are searched in rising order, normally from seat 0. Off: Seats are searched in falling '
        'order, normally from the highest seat.'
    ),
    'STRICT_FIRST': (
        'On: Candidates are handled and returned by the gap that `layers` gave their class, largest first, '
        'in the given order on ties. Off: Candidates are handled and returned in the given order.'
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
INPUTS = (
    '`candidates` is a non-empty list of pairs of a unique capitalized name and a class, which is a text of '
    'digits and a capital letter; `layers` is a list, possibly empty, of lists, possibly empty, of pairs of '
    'a class, which may repeat or have no candidate, and a whole number of at least 0; and `seats` is a '
    'whole number of at least 1, which may be below the number of candidates.'
)


def generate(rng, size):
    groups = rng.sample(["7A", "7B", "8A", "8B"], rng.randint(2, 3))
    names = rng.sample("Ann Bo Cy Dee Eli Fay Gus Hal Ida Jo Kit Lu Max Ned Oz Pia Ray Sam Tia Uma".split(), size)
    candidates = [(name, rng.choice(groups + groups[:1])) for name in names]
    layers = [
        [(rng.choice(groups + groups[:1]), rng.choice([0, 1, 2, 4, 4, 4])) for _ in range(rng.randint(1, 3))]
        for _ in range(rng.randint(2, 4))
    ]
    return dict(candidates=candidates, layers=layers, seats=size + rng.randint(0, 4))


def generate_wide(rng, size):
    names = (
        "Maria Tom Yusuf Li Christopher Eve Noor Pavel Zoe Amir Bella Carlos Dana Emil Fatima Greta Hugo Ines Jonas "
        "Keiko Lars Mona Nadia Omar Priya Rosa Stefan Tariq Vera Wanda Xavier Yara"
    ).split()
    groups = rng.sample(["5C", "6D", "9E", "9F", "10A", "10C", "11B", "12D", "13G"], rng.randint(1, 5))
    candidates = [(name, rng.choice(groups + groups[:1])) for name in rng.sample(names, size)]
    top = rng.choice([2, 3, 5, 6, 8, 12])
    layers = []
    for _ in range(rng.choice([0, 1, 2, 3, 4, 5, 5, 6, 7])):
        classes = rng.choices(groups * 3 + groups[:1] * 3 + ["4H"], k=rng.randint(0, 6))
        layers.append([(group, rng.choice([top, rng.randint(0, top)])) for group in classes])
    seats = rng.choice([max(1, size - 2), size + rng.randint(0, top), 2 * size + top, size * top // 2 + top])
    return dict(candidates=candidates, layers=layers, seats=seats)
