# A model wrote this function with switches, from examples/subjects.txt:102.
SUMMARY = (
    'Switches loads (name, amps) one by one onto circuits, numbered from 0, with the given ratings. A '
    'load that no circuit could carry even when empty is refused and listed as shed. Otherwise it goes '
    'to the end of the list of the circuit with the most spare amps among those that could, and while '
    'that circuit is overloaded, one of its earlier loads is shed. Returns the names on each circuit, '
    'and the shed names in order.'
)
RULES = {
    'REPLUG': (
        'A load first removes any connected load of the same name, which is not listed as shed, even if it '
        'is then refused.'
    ),
    'ONE_SHED': (
        'Before each pick of a load to shed, if removing a single earlier load would end the remaining '
        'overload, only such loads are considered.'
    ),
    'PROTECT': (
        'Just before each pick of a load to shed, those whose name is already listed as shed, even by '
        'refusal or for this same newcomer, are set aside if any other remains.'
    ),
    'DERATE': (
        'After a circuit has shed at least one load for a newcomer, its rating falls by 1 for all later '
        'loads; if this leaves it overloaded, its spare amps are negative and nothing is shed until it next '
        'takes a load.'
    ),
    'ALTERNATE': (
        'The circuit that took the latest load is passed over if another could carry this one when empty.'
    ),
    'RELOCATE': (
        'A load about to be shed moves instead to the end of the lowest-numbered other circuit that it '
        'would not overload, which does not count as that circuit taking the latest load or as shedding.'
    ),
}
CHOICES = {
    'FULL_RATING': 'On: A circuit may carry exactly its rating. Off: A circuit must stay below its rating.',
    'LOW_TIES': (
        'On: With equal spare amps the lowest-numbered circuit is taken. Off: With equal spare amps the '
        'highest-numbered circuit is taken.'
    ),
    'OLDEST': (
        "On: Of the loads considered, the first in the circuit's list is shed. Off: Of the loads "
        "considered, the last in the circuit's list is shed."
    ),
    'BY_NAME': (
        "On: Each circuit's names are returned sorted. Off: Each circuit's names are returned in list "
        'order.'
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
def generate(rng, size):
    names = rng.sample(["oven", "lamp", "fan", "pump", "iron", "tv", "drill", "dryer"], min(8, 4 + size // 4))
    amps = {name: rng.choice([1, 2, 2, 3, 3, 4, 5, 6]) for name in names}
    base = rng.randint(6, 8)
    chosen = [rng.choice(names) for _ in range(size)]
    return dict(loads=[(name, amps[name]) for name in chosen], ratings=[base, base + rng.choice([0, 0, 1, -1])])
