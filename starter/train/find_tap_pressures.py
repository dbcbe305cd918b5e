# A model wrote this function with switches, from examples/subjects.txt:103.
SUMMARY = (
    "Finds the pressure at the taps of a building. Each floor is one pipe written from its inlet: 'T' "
    "is a tap, 'V' a valve, and any other character plain pipe. closed lists the (floor, column) of "
    'closed valves; other entries are ignored. Floors are numbered from 0, and each inlet gets the '
    'supply pressure. Along a floor, a closed valve sets the pressure to 0, and each wet tap lowers it '
    'by 1. Pressure never falls below 0. Returns for each floor the pressure at each tap, 0 for a dry '
    'one.'
)
RULES = {
    'HEIGHT': 'Each inlet\'s pressure is lower by the number of floors handled before it.',
    'VALVE_LOSS': 'An open valve lowers the pressure by 1.',
    'CROSS_FEED': (
        'At a plain pipe cell, if the floor handled just before has plain pipe in the same column, the '
        'pressure rises to 1 less than what left that cell, if that is higher; that floor loses nothing.'
    ),
    'TWIN_TAPS': (
        'A tap in the column directly after another tap on its floor, wet or dry, does not lower the '
        'pressure.'
    ),
    'BACK_PRESSURE': (
        'An inlet gets 1 more pressure for each closed valve on the floor handled just before; this is '
        'added before a negative inlet pressure is raised to 0.'
    ),
    'LEAK': 'A closed valve that is reached by a pressure above 2 lets a pressure of 2 through.',
}
CHOICES = {
    'WET_AT_MINIMUM': (
        'On: A tap is wet if the arriving pressure is positive and at least minimum. Off: A tap is wet only '
        'if the arriving pressure is positive and above minimum.'
    ),
    'FROM_FIRST': (
        'On: Floors are handled from first to last. Off: Floors are handled from last to first, though '
        'returned in the given order.'
    ),
    'TOGGLE': (
        'On: Each listing of a valve toggles it, so that it is closed only if listed an odd number of '
        'times. Off: A valve is closed if it is listed at all.'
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
def generate(rng, size):
    floors = ["".join(rng.choice("TTTTVV---") for _ in range(size)) for _ in range(rng.randint(2, 3))]
    valves = [(floor, column) for floor, pipe in enumerate(floors) for column, cell in enumerate(pipe) if cell == "V"]
    closed = rng.sample(valves, min(len(valves), rng.randint(1, 3)))
    if closed and rng.random() < 0.35:
        closed.append(closed[0])
    if rng.random() < 0.1:
        closed.append((0, rng.randrange(size)))
    return dict(floors=floors, closed=closed, supply=rng.randint(3, 5 + size // 3), minimum=rng.choice([1, 1, 1, 2]))
