# A model wrote this function with switches, from examples/subjects.txt:102.
SUMMARY = (
    'Switches `loads` (name, amps) one by one onto circuits, numbered from 0, with the given `ratings`. '
    'A load that no circuit could carry even when empty is refused and listed as shed. Otherwise, of the '
    'circuits that could, it normally takes the one with the most spare amps, and goes to the end of '
    "that circuit's list. While that circuit is overloaded, one of its earlier loads is taken off and "
    'normally listed as shed. All its earlier loads are considered for this, unless a rule narrows them '
    'down. Returns the names on each circuit, and the shed names in order.'
)
RULES = {
    'REPLUG': (
        'A new load first removes any load of the same name from the circuits, even if the new load is then '
        'refused. The removed load is not listed as shed.'
    ),
    'ONE_SHED': (
        'As the first narrowing before each pick of a load to take off, only loads whose removal alone would '
        'end the remaining overload are considered, if there are any.'
    ),
    'PROTECT': (
        'As the last narrowing before each pick of a load to take off, loads whose name is already listed as '
        'shed are not considered, unless none would remain. Every name listed up to that moment counts, '
        'refused ones too.'
    ),
    'DERATE': (
        'After a circuit has shed at least one load to make room for a new one, its rating falls by 1 for '
        'all later loads. If this leaves it overloaded, its spare amps are negative, and nothing is shed '
        'until a new load is next switched onto it.'
    ),
    'ALTERNATE': (
        'The circuit onto which a new load was most recently switched is passed over if another circuit '
        'could carry the present load when empty.'
    ),
    'RELOCATE': (
        'A load taken off an overloaded circuit moves to the end of the lowest-numbered other circuit that '
        'it would not overload, if there is one. The move counts neither as shedding nor as switching on a '
        'new load.'
    ),
}
CHOICES = {
    'FULL_RATING': 'On: A circuit may carry exactly its rating. Off: A circuit must stay below its rating.',
    'LOW_TIES': (
        'On: With equal spare amps the lowest-numbered circuit is taken. Off: With equal spare amps the '
        'highest-numbered circuit is taken.'
    ),
    'OLDEST': (
        "On: Of the loads considered for taking off, the first in the circuit's list is picked. Off: Of the "
        "loads considered for taking off, the last in the circuit's list is picked."
    ),
    'BY_NAME': (
        "On: Each circuit's names are returned in alphabetical order. Off: Each circuit's names are returned "
        'in the order of its list.'
    ),
}

def spread_circuit_loads(loads: list[tuple[str, int]], ratings: list[int]) -> tuple[list[list[str]], list[str]]:
    limits = [rating if FULL_RATING else rating - 1 for rating in ratings]
    circuits = [[] for _ in ratings]
    shed = []
    if ALTERNATE:
        latest = None
    for name, amps in loads:
        if REPLUG:
            circuits = [[load for load in circuit if load[0] != name] for circuit in circuits]
        spare = [limit - sum(draw for _, draw in circuit) for limit, circuit in zip(limits, circuits)]
        options = [i for i, limit in enumerate(limits) if amps <= limit]
        if not options:
            shed.append(name)
            continue
        if ALTERNATE:
            options = [i for i in options if i != latest] or options
        chosen = max(options, key=lambda i: (spare[i], -i if LOW_TIES else i))
        circuit = circuits[chosen]
        if DERATE:
            before = len(shed)
        while spare[chosen] < amps:
            victims = range(len(circuit))
            if ONE_SHED:
                victims = [i for i in victims if spare[chosen] + circuit[i][1] >= amps] or victims
            if PROTECT:
                victims = [i for i in victims if circuit[i][0] not in shed] or victims
            victim = circuit.pop(victims[0] if OLDEST else victims[-1])
            spare[chosen] += victim[1]
            if RELOCATE:
                homes = [i for i, room in enumerate(spare) if i != chosen and room >= victim[1]]
                if homes:
                    circuits[homes[0]].append(victim)
                    spare[homes[0]] -= victim[1]
                    continue
            shed.append(victim[0])
        circuit.append((name, amps))
        if DERATE:
            if len(shed) > before:
                limits[chosen] -= 1
        if ALTERNATE:
            latest = chosen
    names = [[name for name, _ in circuit] for circuit in circuits]
    return [sorted(row) for row in names] if BY_NAME else names, shed


# The generator of its calls.
INPUTS = (
    '`loads` is a non-empty list of pairs of a lower-case word and a whole number of at least 1, where a '
    'word may repeat with the same or another number, and `ratings` is a non-empty list of whole numbers '
    "of at least 2, which a load's number may exceed."
)


def generate(rng, size):
    names = rng.sample(["oven", "lamp", "fan", "pump", "iron", "tv", "drill", "dryer"], min(8, 4 + size // 4))
    amps = {name: rng.choice([1, 2, 2, 3, 3, 4, 5, 6]) for name in names}
    base = rng.randint(6, 8)
    chosen = [rng.choice(names) for _ in range(size)]
    return dict(loads=[(name, amps[name]) for name in chosen], ratings=[base, base + rng.choice([0, 0, 1, -1])])


def generate_wide(rng, size):
    words = "kettle heater fridge dishwasher toaster pc freezer microwave saw boiler compressor radio welder hob"
    names = rng.sample(words.split(), rng.randint(3, 5 + size // 4))
    base = rng.choice([3, 5, 10, 13, 16, 20, 32, 63])
    count = rng.randint(1, 2 + size // 6)
    ratings = [rng.choice([base, base, base, base - 1, base + 1, base * 3 // 2]) for _ in range(count)]
    draws = [1, base // 2, base] + [rng.randint(1, base * 2 // 3) for _ in range(6)]
    amps = {name: rng.choice(draws) for name in names}
    loads = []
    for name in rng.choices(names, k=size):
        loads.append((name, amps[name] if rng.random() < 0.88 else rng.randint(1, 2 * base)))
    return dict(loads=loads, ratings=ratings)
