# A model wrote this function with switches, from examples/subjects.txt:103.
SUMMARY = (
    'Finds the pressure at the taps of a building. Each text in `floors` is one pipe, written from its '
    "inlet: 'T' is a tap, 'V' a valve, and any other character plain pipe. `closed` lists valves as "
    '(floor, column), both counted from 0; an unlisted valve is open, and entries that are no valve are '
    'ignored. Floors are handled one by one. A tap is wet if enough pressure arrives, judged by '
    '`minimum`, and otherwise dry. Normally each inlet gets the pressure `supply`, a closed valve sets '
    'the pressure to 0, and each wet tap lowers it by 1. Pressure never falls below 0. Returns for each '
    'floor, in the given order, the pressure shown at each tap, 0 for a dry one.'
)
RULES = {
    'HEIGHT': "A floor's inlet pressure is lower by the number of floors handled before that floor.",
    'VALVE_LOSS': 'An open valve lowers the pressure by 1.',
    'CROSS_FEED': (
        'Plain pipe is fed by plain pipe in the same column of the floor handled just before. The pressure '
        'rises to 1 less than the pressure that left that other cell, if that is higher. The feeding floor '
        'loses nothing.'
    ),
    'TWIN_TAPS': (
        'A tap in the column directly after another tap on its floor, wet or dry, does not lower the '
        'pressure.'
    ),
    'BACK_PRESSURE': (
        'An inlet gets 1 more pressure for each closed valve on the floor handled just before. If another '
        'rule lowers the inlet pressure, a negative value is raised to 0 only after this is added.'
    ),
    'LEAK': 'A closed valve that is reached by a pressure above 2 lets a pressure of 2 through.',
}
CHOICES = {
    'WET_AT_MINIMUM': (
        'On: A tap is wet if the arriving pressure is positive and at least `minimum`. Off: A tap is wet only '
        'if the arriving pressure is positive and above `minimum`.'
    ),
    'FROM_FIRST': 'On: Floors are handled from first to last. Off: Floors are handled from last to first.',
    'TOGGLE': (
        'On: A valve is closed only if `closed` lists it an odd number of times. Off: A valve is closed if '
        '`closed` lists it at all.'
    ),
    'SHOW_ARRIVING': (
        'On: A wet tap shows the pressure that arrives at it. Off: A wet tap shows the pressure that leaves '
        'it.'
    ),
}

def find_tap_pressures(floors: list[str], closed: list[tuple[int, int]], supply: int, minimum: int) -> list[list[int]]:
    shut = {cell for cell in closed if closed.count(cell) % 2} if TOGGLE else set(closed)
    taps = {}
    if CROSS_FEED:
        feeds = {}
    if BACK_PRESSURE:
        blocked = 0
    for floor in (range(len(floors)) if FROM_FIRST else reversed(range(len(floors)))):
        pipe = floors[floor]
        pressure = supply
        if HEIGHT:
            pressure -= len(taps)
        if BACK_PRESSURE:
            pressure += blocked
            blocked = sum(cell == "V" and (floor, column) in shut for column, cell in enumerate(pipe))
        if CROSS_FEED:
            beside, feeds = feeds, {}
        pressure = max(0, pressure)
        taps[floor] = []
        for column, cell in enumerate(pipe):
            if CROSS_FEED:
                if cell not in "TV":
                    pressure = max(pressure, beside.get(column, 0) - 1)
                    feeds[column] = pressure
            if cell == "V":
                if VALVE_LOSS:
                    if (floor, column) not in shut:
                        pressure = max(0, pressure - 1)
                if (floor, column) in shut:
                    if LEAK:
                        pressure = 2 if pressure > 2 else 0
                    else:
                        pressure = 0
            elif cell == "T":
                wet = pressure > 0 and (pressure >= minimum if WET_AT_MINIMUM else pressure > minimum)
                leaving = pressure - 1 if wet else pressure
                if TWIN_TAPS:
                    if pipe[:column].endswith("T"):
                        leaving = pressure
                taps[floor].append((pressure if SHOW_ARRIVING else leaving) if wet else 0)
                pressure = leaving
    return [taps[floor] for floor in sorted(taps)]


# The generator of its calls.
INPUTS = (
    "`floors` is a non-empty list of non-empty texts of 'T', 'V', '-' and '=', not always equally long, "
    '`closed` is a possibly empty list of (floor, column) pairs, counted from 0, that lie inside those '
    "texts, may repeat and need not point at a 'V', and `supply` and `minimum` are whole numbers of at "
    'least 0.'
)


def draw(rng, lengths, plain, most):
    fittings = ["-T", "-T", "-T", "TT", "-TT", "VT", "-VT", "V-T", "--"]
    floors = ["".join(rng.choices(fittings, k=length))[:length].replace("-", rng.choice(plain)) for length in lengths]
    valves = [(floor, column) for floor, pipe in enumerate(floors) for column, cell in enumerate(pipe) if cell == "V"]
    closed = rng.sample(valves, min(len(valves), most))
    while closed and rng.random() < 0.35:
        closed.append(rng.choice(closed))
    if rng.random() < 0.1:
        closed.append((0, rng.randrange(lengths[0])))
    return dict(floors=floors, closed=closed)


def generate(rng, size):
    building = draw(rng, [size + 1] * rng.randint(2, 3), "-", rng.randint(1, 3))
    return dict(building, supply=rng.randint(3, 5 + size // 3), minimum=rng.choice([1, 1, 2, 2]))


def generate_wide(rng, size):
    lengths = [max(1, size * 3 // 2 + rng.choice([-2, 0, 0, 0, 1, 3])) for _ in range(rng.randint(1, 8))]
    building = draw(rng, lengths, rng.choice(["-", "-", "-="]), rng.randint(0, 2 * len(lengths)))
    minimum = rng.choice([0, 1, 2, 3, 4, 5, 8, 12, 30])
    return dict(building, supply=max(0, minimum + rng.randint(-1, 5 + size // 2)), minimum=minimum)
