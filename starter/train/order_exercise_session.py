# A model wrote this function with switches, from examples/subjects.txt:202.
SUMMARY = (
    "Orders exercises (name, body part, level, reported pain) into a session. An exercise's load is its "
    'level lowered by 1 if its pain is high, judged by pain_limit, and raised by 1 otherwise. The '
    'current load starts at 0, and at each step the waiting exercise whose load is nearest to it is '
    'done and sets it. Returns (name, load) in the order done.'
)
RULES = {
    'SWITCH_PART': (
        'Just before nearness decides, exercises of the body part done last are set aside if any other '
        'remains.'
    ),
    'RELIEF': (
        'After an exercise with high pain, only exercises without high pain are considered, if there are '
        'any; this comes before any other preference.'
    ),
    'SORE_PART': (
        'After each exercise with high pain, the waiting exercises of its body part have their load lowered '
        'by 1; this adds up, lasts and has no lower bound.'
    ),
    'RAMP': (
        'A picked exercise is done at no more than 2 above the current load, and is reported and sets the '
        'current load so; the pick itself uses the uncut loads.'
    ),
    'FATIGUE': (
        'Whenever the last two exercises both raised the current load, a rise from the starting load '
        'included, nearness for the next pick is measured from 2 below the current load, which itself does '
        'not change.'
    ),
    'ONCE': 'When an exercise with high pain is done, waiting exercises of the same name are removed.',
}
CHOICES = {
    'AT_LIMIT': 'On: Pain equal to pain_limit is high. Off: Only pain above pain_limit is high.',
    'HARDER_TIES': (
        'On: At equal distance the higher load is taken. Off: At equal distance the lower load is taken.'
    ),
    'FIRST_LISTED': (
        'On: With equal loads the exercise listed first is taken. Off: With equal loads the exercise listed '
        'last is taken.'
    ),
    'START_AT_FIRST': (
        'On: The current load starts at the level of the first listed exercise instead. Off: The current '
        'load starts at 0.'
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
def generate(rng, size):
    catalogue = [("squat", "knee"), ("lunge", "knee"), ("step", "knee"), ("plank", "back"), ("bridge", "back"), ("row", "back"), ("curl", "arm"), ("press", "arm")]
    pool = rng.sample(catalogue, min(8, 3 + size // 2))
    pain_limit = rng.randint(3, 5)
    exercises = [rng.choice(pool) + (rng.randint(4, 9), pain_limit + rng.choice([-3, -2, -1, 0, 1, 2])) for _ in range(size)]
    return dict(exercises=exercises, pain_limit=pain_limit)
