# A model wrote this function with switches, from examples/subjects.txt:202.
SUMMARY = (
    "Orders `exercises` (name, body part, level, reported pain) into a session. An exercise's load starts "
    'as its level less 1 if its pain is high, judged by `pain_limit`, and as its level plus 1 otherwise. '
    'The session has a current load. At each step one waiting exercise is picked and done, normally the one '
    'whose load is nearest to the current load. The load at which it is done, normally its own, becomes the '
    'current load. Returns (name, load at which it was done) for each exercise done, in that order.'
)
RULES = {
    'SWITCH_PART': (
        'Exercises of the same body part as the exercise done last are set aside for the next pick, unless '
        'no possible exercise would remain. This is the last step before nearness of load decides.'
    ),
    'RELIEF': (
        'After an exercise with high pain, the next pick is made among the waiting exercises without high '
        'pain, if there are any. This comes before any other preference.'
    ),
    'SORE_PART': (
        'After each exercise with high pain, the load of every waiting exercise of its body part is lowered '
        'by 1. These reductions last, add up and have no lower bound.'
    ),
    'RAMP': (
        'A picked exercise whose load is more than 2 above the current load is done at the current load '
        'plus 2. The pick itself uses the uncut loads.'
    ),
    'FATIGUE': (
        'Whenever the last two exercises done both raised the current load, nearness for the next pick is '
        'measured from 2 below the current load. A rise from the starting load counts, and the current load '
        'itself is not lowered.'
    ),
    'ONCE': (
        'When an exercise with high pain is done, waiting exercises of the same name are removed and never '
        'done.'
    ),
}
CHOICES = {
    'AT_LIMIT': (
        'On: Pain is high if it is at least `pain_limit`. Off: Pain is high only if it is above '
        '`pain_limit`.'
    ),
    'HARDER_TIES': (
        'On: Of two loads that are equally near at a pick, the higher is taken. Off: Of two loads that are '
        'equally near at a pick, the lower is taken.'
    ),
    'FIRST_LISTED': (
        'On: Of exercises with equal loads at a pick, the one listed first is taken. Off: Of exercises with '
        'equal loads at a pick, the one listed last is taken.'
    ),
    'START_AT_FIRST': (
        'On: The current load starts at the level of the first listed exercise. Off: The current load '
        'starts at 0.'
    ),
}

def order_exercise_session(exercises: list[tuple[str, str, int, int]], pain_limit: int) -> list[tuple[str, int]]:
    high = [pain >= pain_limit if AT_LIMIT else pain > pain_limit for _, _, _, pain in exercises]
    loads = {i: exercise[2] + (-1 if high[i] else 1) for i, exercise in enumerate(exercises)}
    current = 0
    if START_AT_FIRST:
        if exercises:
            current = exercises[0][2]
    session = []
    if SWITCH_PART or RELIEF:
        last = None
    if FATIGUE:
        rises = 0
    while loads:
        options = list(loads)
        if RELIEF:
            if last is not None and high[last]:
                options = [i for i in options if not high[i]] or options
        if SWITCH_PART:
            if last is not None:
                options = [i for i in options if exercises[i][1] != exercises[last][1]] or options
        aim = current
        if FATIGUE:
            if rises >= 2:
                aim -= 2
        chosen = min(options, key=lambda i: (abs(loads[i] - aim), -loads[i] if HARDER_TIES else loads[i], i if FIRST_LISTED else -i))
        load = loads.pop(chosen)
        if RAMP:
            load = min(load, current + 2)
        if FATIGUE:
            rises = rises + 1 if load > current else 0
        current = load
        session.append((exercises[chosen][0], load))
        if SORE_PART:
            for i in loads:
                if high[chosen] and exercises[i][1] == exercises[chosen][1]:
                    loads[i] -= 1
        if ONCE:
            if high[chosen]:
                loads = {i: value for i, value in loads.items() if exercises[i][0] != exercises[chosen][0]}
        if SWITCH_PART or RELIEF:
            last = chosen
    return session


# The generator of its calls.
INPUTS = (
    '`exercises` is a non-empty list of (lower-case name, lower-case body part, whole number of at least 0, '
    'whole number from 0 to 10) in which a name may repeat, always with the same body part, and '
    '`pain_limit` is a whole number from 0 to 10.'
)


def generate(rng, size):
    catalogue = [
        ("squat", "knee"), ("lunge", "knee"), ("step", "knee"), ("plank", "back"), ("bridge", "back"), ("row", "back"),
        ("curl", "arm"), ("press", "arm"),
    ]
    pool = rng.sample(catalogue, min(8, 3 + size // 2))
    pain_limit = rng.randint(3, 5)
    exercises = [
        rng.choice(pool) + (rng.randint(4, 9), pain_limit + rng.choice([-3, -2, -1, 0, 1, 2])) for _ in range(size)
    ]
    return dict(exercises=exercises, pain_limit=pain_limit)


def generate_wide(rng, size):
    catalogue = [
        ("shrug", "shoulder"), ("pendulum", "shoulder"), ("fly", "shoulder"), ("clamshell", "hip"), ("march", "hip"),
        ("kickback", "hip"), ("hop", "ankle"), ("balance", "ankle"), ("nod", "neck"), ("tilt", "neck"),
        ("grip", "wrist"), ("twist", "wrist"), ("crunch", "core"), ("situp", "core"),
    ]
    pool = rng.sample(catalogue, min(14, 2 + size // 2))
    pain_limit = rng.randint(0, 10)
    low = rng.choice([0, 0, 1, 5, 10, 20, 40])
    high = low + rng.choice([3, 6, 12, 25])
    exercises = []
    for _ in range(size):
        pain = rng.choice([pain_limit, rng.randint(0, pain_limit), rng.randint(0, 10), rng.randint(0, 10)])
        exercises.append(rng.choice(pool) + (rng.randint(low, high), pain))
    return dict(exercises=exercises, pain_limit=pain_limit)
