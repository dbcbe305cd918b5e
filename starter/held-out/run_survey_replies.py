# A model wrote this function with switches, from examples/subjects.txt:168.
SUMMARY = (
    'Runs a survey over replies (question, value), in order. conditions maps a question to (other '
    "question, threshold): the question is asked only if the other's recorded value reaches the "
    'threshold, and a question without a condition is always asked. A reply to an asked question is '
    'recorded, and any other is skipped. Returns the recorded values as (question, value), and the '
    'questions of the skipped replies in order.'
)
RULES = {
    'CASCADE': (
        "When a question's recorded value is changed to a different value, the recorded values of the "
        'questions whose own condition names it are removed; a removal causes no further removals.'
    ),
    'DECLINE': (
        "A reply with value 0 to an asked question removes that question's recorded value and is neither "
        'recorded nor listed as skipped.'
    ),
    'FATIGUE': 'After two skipped replies in a row, the next reply counts as asked whatever its condition.',
    'REVISIT': 'A question that has a recorded value counts as asked whatever its condition.',
    'GRANDPARENT': (
        'If the other question has no recorded value but has a condition itself, that condition, with its '
        'threshold, is used instead; this is done at most once per reply.'
    ),
    'RAISE': (
        'Once any reply to a question has been skipped, the threshold used for it, whichever condition it '
        'comes from, is 1 higher for the rest of the call; this never adds up.'
    ),
}
CHOICES = {
    'INCLUSIVE': (
        'On: A value equal to the threshold reaches it. Off: Only a value above the threshold reaches it.'
    ),
    'MISSING_ASKS': (
        'On: A condition whose other question has no recorded value is met. Off: A condition whose other '
        'question has no recorded value is not met.'
    ),
    'REPLACE': (
        "On: A new value replaces a question's recorded one. Off: A question keeps the higher of its "
        'recorded value and the new one.'
    ),
    'SORTED': (
        'On: The recorded values are returned sorted by question. Off: The recorded values are returned in '
        'the order in which their questions last went from having no value to having one.'
    ),
}

def run_survey_replies(replies: list[tuple[str, int]], conditions: dict[str, tuple[str, int]]) -> tuple[list[tuple[str, int]], list[str]]:
    recorded = {}
    skipped = []
    if FATIGUE:
        streak = 0
    for question, value in replies:
        asked = True
        if question in conditions:
            other, threshold = conditions[question]
            if GRANDPARENT:
                if other not in recorded and other in conditions:
                    other, threshold = conditions[other]
            if RAISE:
                if question in skipped:
                    threshold += 1
            if other in recorded:
                asked = recorded[other] >= threshold if INCLUSIVE else recorded[other] > threshold
            else:
                asked = True if MISSING_ASKS else False
        if REVISIT:
            if question in recorded:
                asked = True
        if FATIGUE:
            asked = asked or streak >= 2
            streak = 0 if asked else streak + 1
        if not asked:
            skipped.append(question)
            continue
        if DECLINE:
            if value == 0:
                recorded.pop(question, None)
                continue
        if not REPLACE:
            value = max(value, recorded.get(question, value))
        if CASCADE:
            if recorded.get(question, value) != value:
                for dependent, (source, _) in conditions.items():
                    if source == question:
                        recorded.pop(dependent, None)
        recorded[question] = value
    return (sorted(recorded.items()) if SORTED else list(recorded.items())), skipped


# The generator of its calls.
def generate(rng, size):
    a, b, c, d = rng.sample(["age", "car", "job", "pet", "gym"], 4)
    conditions = {b: (a, rng.randint(2, 3)), c: (b, rng.randint(2, 3)), d: (rng.choice([a, b, c]), rng.randint(2, 3))}
    replies = [(a if index == 0 and rng.random() < 0.7 else rng.choice([a, b, c, d]), rng.choice([0, 1, 2, 2, 3, 3, 4])) for index in range(size)]
    return dict(replies=replies, conditions=conditions)
