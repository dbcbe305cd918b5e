# A model wrote this function with switches, from examples/subjects.txt:35.
SUMMARY = (
    'Charges a taxi ride from its `stretches` (zone, km). `layers` are tariffs that map zones to rates per '
    "km. A zone's rate comes from one of the layers that list it, and is normally `base` if none does. "
    "Unless a rule says otherwise, a stretch costs its km times its zone's rate. `base` is also added once, "
    'as a fixed fee, to the charge of one stretch. Returns (zone, km, charge shown) for each stretch in '
    'order, unless a rule joins stretches.'
)
RULES = {
    'MERGE': 'Before all else, neighbouring stretches in the same zone become one with their km added.',
    'INHERIT': (
        "A zone like 'city/old' that no layer lists uses the rate of the part before its last '/', if any "
        'layer lists that part. Only this one step is tried, and it comes before any other fallback.'
    ),
    'CARRY_RATE': (
        'A stretch that would fall back on `base` as its rate takes the final rate of the stretch before '
        'it, if there is one.'
    ),
    'SMOOTH': (
        "As the last change to a stretch's rate, the rate is cut to at most 1 above the final rate of the "
        'stretch before, if there is one.'
    ),
    'RETURNING': (
        'A stretch in a zone that the ride has been in before has its rate lowered by 1, not below 0. This '
        'comes right after the rate is found, from a layer or from any fallback.'
    ),
    'FREE_KM': (
        'After a stretch of more than 2 km, the next stretch is charged for 1 km less, not below 0. Its km '
        'are still shown in full.'
    ),
}
CHOICES = {
    'LAST_WINS': (
        'On: Of the layers that list a zone, the last gives the rate. Off: Of the layers that list a zone, '
        'the first gives the rate.'
    ),
    'ZERO_UNSET': (
        'On: A rate of 0 in a layer counts as not listed. Off: A rate of 0 in a layer is a real rate.'
    ),
    'FLAG_FALL': (
        'On: The fixed fee is added to the charge of the first stretch in the result. Off: The fixed fee is '
        'added to the charge of the last stretch in the result.'
    ),
    'RUNNING': 'On: Each charge is shown as the meter\'s total so far. Off: Each charge is shown on its own.',
}

def meter_ride(stretches: list[tuple[str, int]], layers: list[dict[str, int]], base: int) -> list[tuple[str, int, int]]:
    if MERGE:
        from itertools import groupby
        stretches = [(zone, sum(km for _, km in group)) for zone, group in groupby(stretches, key=lambda stretch: stretch[0])]
    tariff = {}
    for layer in (layers if LAST_WINS else layers[::-1]):
        tariff.update({zone: rate for zone, rate in layer.items() if rate} if ZERO_UNSET else layer)
    bill = []
    if CARRY_RATE or SMOOTH:
        previous = None
    for zone, km in stretches:
        rate = tariff.get(zone)
        if INHERIT:
            if rate is None and "/" in zone:
                rate = tariff.get(zone.rpartition("/")[0])
        if CARRY_RATE:
            if rate is None:
                rate = previous
        if rate is None:
            rate = base
        if RETURNING:
            if any(line[0] == zone for line in bill):
                rate = max(0, rate - 1)
        if SMOOTH:
            if previous is not None:
                rate = min(rate, previous + 1)
        if CARRY_RATE or SMOOTH:
            previous = rate
        charge = km * rate
        if FREE_KM:
            if bill and bill[-1][1] > 2:
                charge = max(0, km - 1) * rate
        if len(bill) == (0 if FLAG_FALL else len(stretches) - 1):
            charge += base
        if RUNNING:
            if bill:
                charge += bill[-1][2]
        bill.append((zone, km, charge))
    return bill


# The generator of its calls.
INPUTS = (
    '`stretches` is a non-empty list of pairs of a zone and a whole number of at least 1, where a zone is '
    "one or more lower-case words joined by '/'; `layers` is a possibly empty list of possibly empty dicts "
    'from zones to whole numbers of at least 0; `base` is a whole number of at least 0.'
)


def draw_stretches(rng, size, zones, longest):
    stretches = []
    for _ in range(size):
        zone = stretches[-1][0] if stretches and rng.random() < 0.12 else rng.choice(zones + zones[:2])
        stretches.append((zone, rng.randint(1, longest)))
    return stretches


def generate(rng, size):
    zones = ["city", "port", "city/old", "port/dock", "hills"]
    layers = [
        {zone: rng.choice([0, 2, 3, 4, 5, 7]) for zone in rng.sample(zones[:3], 2)} for _ in range(rng.randint(2, 3))
    ]
    return dict(stretches=draw_stretches(rng, size, zones, 4), layers=layers, base=rng.randint(2, 5))


def generate_wide(rng, size):
    areas = rng.sample(["airport", "centre", "suburb", "riverside", "campus", "coast", "downtown", "valley"], 4)
    part, other, spot = rng.sample(["north", "south", "east", "west", "gate", "park", "station", "market"], 3)
    zones = areas + [f"{areas[0]}/{part}", f"{areas[1]}/{other}", f"{areas[0]}/{part}/{spot}"]
    top = rng.choice([5, 9, 15, 40, 120])
    layers = []
    for _ in range(rng.choice([0, 1, 2, 2, 3, 3, 4, 4, 5, 6])):
        listed = rng.sample(zones[:3] + zones[4:5] + [rng.choice(zones[5:])], rng.randint(0, 5))
        layers.append({zone: 0 if rng.random() < 0.15 else rng.randint(1, top) for zone in listed})
    stretches = draw_stretches(rng, size, zones, rng.choice([4, 6, 12, 30]))
    return dict(stretches=stretches, layers=layers, base=rng.randint(0, top))
