# A model wrote this function with switches, from examples/subjects.txt:107.
SUMMARY = (
    'Cuts the cars waiting at a junction into green phases, until no car is left. `cars` holds one letter '
    'per car in order of arrival, naming its road. Each phase normally goes to the road with the longest '
    "queue. A tie is settled by the arrival of one waiting car of each road, its deciding car. A phase's "
    "length is normally `green`, and up to that many cars pass from the front of the road's queue. "
    'Returns (road, number of cars passed) for each phase.'
)
RULES = {
    'NO_REPEAT': 'The road of the previous phase is passed over if another road has cars.',
    'PATIENCE': (
        'When queues are compared to choose the road, a road counts 1 car more for each phase completed '
        "since its own last phase, or since the start if it has had none. This does not affect a phase's "
        'length.'
    ),
    'CLEAR_LAST': (
        "After all other changes to a phase's length, a single car that would be left on its road passes "
        'too.'
    ),
    'COLD_START': "A road's first phase is 1 shorter, but at least 1 long, before any rule lengthens it.",
    'INHERIT': (
        'Places that a phase leaves unused are added to the length of the next phase, and can be handed '
        "on again. The unused places are the phase's length, with all changes, minus the cars passed."
    ),
    'RUSH': (
        'A phase is 1 longer if, at its start, other roads have cars waiting, but its own road has more '
        'than all of them together.'
    ),
}
CHOICES = {
    'EARLY_TIES': (
        'On: A tie goes to the road whose deciding car arrived earlier. Off: A tie goes to the road whose '
        'deciding car arrived later.'
    ),
    'FRONT_CAR': (
        "On: In a tie, a road's deciding car is its first waiting car. Off: In a tie, a road's deciding car "
        'is its last waiting car.'
    ),
    'FOLD_CASE': (
        'On: Letters are put in upper case before anything else, so that both cases name one road. Off: A '
        'letter in upper case and in lower case names two different roads.'
    ),
    'FIRST_COME': (
        'On: The very first phase goes to the road of the first car, whatever the queues. Off: The very '
        'first phase is chosen like all others.'
    ),
}

def cut_green_phases(cars: str, green: int) -> list[tuple[str, int]]:
    queues = {}
    for index, road in enumerate(cars.upper() if FOLD_CASE else cars):
        queues.setdefault(road, []).append(index)
    phases = []
    if PATIENCE:
        served = {}
    if INHERIT:
        spare = 0
    while queues:
        scores = {road: len(queue) for road, queue in queues.items()}
        if NO_REPEAT:
            if phases and len(scores) > 1:
                scores.pop(phases[-1][0], None)
        if PATIENCE:
            for road in scores:
                scores[road] += len(phases) - served.get(road, 0)
        arrival = {road: queues[road][0] if FRONT_CAR else queues[road][-1] for road in scores}
        chosen = max(scores, key=lambda road: (scores[road], -arrival[road] if EARLY_TIES else arrival[road]))
        if FIRST_COME:
            if not phases:
                chosen = next(iter(queues))
        waiting = len(queues[chosen])
        length = max(1, green)
        if COLD_START:
            if all(road != chosen for road, _ in phases):
                length = max(1, length - 1)
        if INHERIT:
            length += spare
        if RUSH:
            if 0 < sum(len(queue) for queue in queues.values()) - waiting < waiting:
                length += 1
        if CLEAR_LAST:
            if waiting == length + 1:
                length += 1
        if INHERIT:
            spare = max(0, length - waiting)
        phases.append((chosen, min(length, waiting)))
        del queues[chosen][:length]
        if not queues[chosen]:
            del queues[chosen]
        if PATIENCE:
            served[chosen] = len(phases)
    return phases


# The generator of its calls.
INPUTS = (
    '`cars` is a non-empty text of ASCII letters in either case, and `green` is a whole number of at '
    'least 1.'
)


def generate(rng, size):
    roads = rng.sample("NESW", rng.randint(2, 4))
    pool = roads * 2 + roads[:1] * rng.choice([0, 2, 6]) + [roads[-1].lower()]
    cars = [rng.choice(pool) for _ in range(size)]
    if size > 3 and rng.random() < 0.35:
        cars = [roads[-1]] + [rng.choice(roads[:1] * 3 + roads[:-1]) for _ in range(size - 1)]
    return dict(cars="".join(cars), green=rng.choice([1, 2, 2, 2, 3]))


def generate_wide(rng, size):
    letters = rng.choice(["NESW", "ABCDEFG", "LRM", "HKMPT"])
    roads = rng.sample(letters, rng.randint(2, len(letters)))
    pool = roads * 3 + roads[:1] * rng.choice([0, 3, 9]) + [road.lower() for road in roads[-rng.randint(1, 2):]]
    green = rng.randint(1, 3 + size // 3)
    count = size * (2 if green > 3 else 1)
    return dict(cars="".join(rng.choice(pool) for _ in range(count)), green=green)
