# A model wrote this function with switches, from examples/subjects.txt:227.
SUMMARY = (
    'Charges trips on a toll road. `passes` lists (car, gate number) in time order; the position in the '
    'list is the time slot. A car with no open trip opens one at its entry gate, and normally its next '
    'pass closes the trip at the exit gate. A trip covers the sections between its two gates; section n '
    'lies between gates n and n + 1. Normally every covered section is charged, and the toll is the '
    'number of sections charged. As the last step, a toll is cut to at most `cap`. Returns (car, gate, '
    'gate, toll) with the two gates of each trip, listing closed trips in closing order.'
)
RULES = {
    'PAID_BEFORE': "Sections covered by the same car's previous trip are not charged.",
    'CONGESTION': (
        'A trip costs 1 more if, when it closes, another car has an open trip whose entry gate lies between '
        'its two gates, ends included.'
    ),
    'REREAD': (
        "A pass at the entry gate of the car's open trip is ignored, though it still takes up its time slot."
    ),
    'THROUGH': (
        'When a trip closes in the slot directly after the one in which it opened, the car at once opens a '
        'new trip at the exit gate, in the same slot. A trip opened in this way is never listed if it is '
        'still open at the end.'
    ),
    'CARRY': (
        "The amount that `cap` cuts off a toll is added to the same car's next toll, before that toll is cut "
        'to `cap`.'
    ),
    'CONVOY': (
        "A trip costs 1 less, not below 0, if the trip closed just before it was another car's and had the "
        'same exit gate. This comes after anything is added to the toll and before the cut to `cap`.'
    ),
}
CHOICES = {
    'MINIMUM': (
        'On: A trip with no section charged counts as having 1 section charged. Off: A trip with no section '
        'charged counts as having 0 sections charged.'
    ),
    'CLOSE_OPEN': (
        'On: Trips still open at the end are listed last, in opening order, with their entry gate as both '
        'gates and a toll of `cap`. Off: Trips still open at the end are left out.'
    ),
    'LOW_FIRST': (
        "On: A trip's two gates are shown with the lower first. Off: A trip's gates are shown as entry, then "
        'exit.'
    ),
    'IGNORE_CASE': (
        'On: Cars are put in upper case before anything else. Off: Cars keep their case, and case matters.'
    ),
}

def charge_toll_trips(passes: list[tuple[str, int]], cap: int) -> list[tuple[str, int, int, int]]:
    entered = {}
    trips = []
    if PAID_BEFORE:
        previous = {}
    if THROUGH:
        slot = 0
        opened = {}
        automatic = set()
    if CARRY:
        owed = {}
    for car, gate in passes:
        if IGNORE_CASE:
            car = car.upper()
        if THROUGH:
            slot += 1
        if car not in entered:
            entered[car] = gate
            if THROUGH:
                opened[car] = slot
                automatic.discard(car)
            continue
        if REREAD:
            if entered[car] == gate:
                continue
        entry = entered.pop(car)
        low, high = sorted((entry, gate))
        sections = set(range(low, high))
        if PAID_BEFORE:
            sections -= set(previous.get(car, ()))
            previous[car] = range(low, high)
        toll = max(1, len(sections)) if MINIMUM else len(sections)
        if CONGESTION:
            if any(low <= other <= high for other in entered.values()):
                toll += 1
        if CARRY:
            toll += owed.get(car, 0)
        if CONVOY:
            if trips and trips[-1][0] != car and trips[-1][2] == gate:
                toll = max(0, toll - 1)
        if CARRY:
            owed[car] = max(0, toll - cap)
        trips.append((car, entry, gate, min(toll, cap)))
        if THROUGH:
            if opened[car] == slot - 1:
                entered[car] = gate
                opened[car] = slot
                automatic.add(car)
    if CLOSE_OPEN:
        if THROUGH:
            entered = {car: gate for car, gate in entered.items() if car not in automatic}
        trips += [(car, gate, gate, cap) for car, gate in entered.items()]
    return [(car, min(a, b), max(a, b), toll) for car, a, b, toll in trips] if LOW_FIRST else trips


# The generator of its calls.
INPUTS = (
    '`passes` is a non-empty list of pairs of a number plate, made of digits and letters in any case, and '
    'a gate number of at least 0, both of which may repeat, and `cap` is a whole number of at least 1.'
)


def generate(rng, size):
    cars = ["KT4", "MB7", "RX9"][:rng.choice([2, 2, 3])]
    passes = [(rng.choice(cars), rng.choice([1, 2, 3, 3, 6, 6])) for _ in range(size)]
    passes = [(car.lower() if rng.random() < 0.05 else car, gate) for car, gate in passes]
    return {"passes": passes, "cap": rng.randint(3, 4)}


def generate_wide(rng, size):
    plates = ["AB12CDE", "HX402", "LM58TRK", "ZG7731", "TAXI22", "PN64", "WOB915", "DF19XYZ", "7SAM123", "BUS40"]
    cars = rng.sample(plates, rng.randint(1, min(6, 2 + size // 4)))
    span = rng.choice([3, 8, 12, 20, 40, 90])
    first = rng.choice([0, 0, 1, 10, 100])
    gates = [first, first + span] + [first + rng.randint(0, span) for _ in range(rng.randint(1, 5))]
    passes = []
    for _ in range(size):
        car = rng.choice(cars)
        passes.append((rng.choice([car] * 14 + [car.lower(), car.capitalize()]), rng.choice(gates)))
    return {"passes": passes, "cap": rng.randint(max(1, span // 4), span)}
