# A model wrote this function with switches, from examples/subjects.txt:168.
SUMMARY = (
    'Runs a survey over `replies` (question, value), in order. `conditions` maps a question to its condition '
    '(other question, threshold). A question with a condition is normally asked only if the condition is met, '
    "which it is when the other question's recorded value reaches the threshold. A question without a "
    'condition is always asked. A reply to an asked question is normally recorded, and a question has at most '
    'one recorded value. A reply to a question that is not asked is skipped. Returns two lists: the recorded '
    'values as (question, value), and the questions of the skipped replies in order.'
)
RULES = {
    'CASCADE': (
        "When a question's recorded value is replaced by a different value, the questions whose own condition "
        'names it lose their recorded values. Losing a value, for whatever reason, causes no further losses.'
    ),
    'DECLINE': (
        "A reply with value 0 to an asked question removes that question's recorded value, if any. The reply "
        'is not recorded and does not count as skipped.'
    ),
    'FATIGUE': (
        "After two skipped replies in a row, the next reply's question counts as asked whatever its "
        'condition.'
    ),
    'REVISIT': 'A question that has a recorded value counts as asked whatever its condition.',
    'GRANDPARENT': (
        'If the other question in a condition has no recorded value but has a condition itself, the other '
        "question's condition, with its threshold, is checked in place of the first. This is done at most "
        'once per reply.'
    ),
    'RAISE': (
        'Once a reply to a question has been skipped, any threshold checked for a later reply to that '
        'question is 1 higher. Further skips do not raise it more.'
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
        'On: A new value for a question replaces its recorded one. Off: A question keeps the higher of its '
        'recorded value and a new one.'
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
INPUTS = (
    '`replies` is a non-empty list of pairs of a lower-case word and a whole number of at least 0, and '
    '`conditions` is a dict, possibly empty, from lower-case words to pairs of another lower-case word and a '
    'whole number of at least 0, in which no chain of words leads back to its start.'
)


def generate(rng, size):
    a, b, c, d = rng.sample(["age", "car", "job", "pet", "gym"], 4)
    conditions = {b: (a, rng.randint(2, 3)), c: (b, rng.randint(2, 3)), d: (rng.choice([a, b, c]), rng.randint(2, 3))}
    replies = []
    for index in range(size):
        question = a if index == 0 and rng.random() < 0.7 else rng.choice([a, b, c, d])
        replies.append((question, rng.choice([0, 1, 2, 2, 3, 3, 4])))
    return dict(replies=replies, conditions=conditions)


def generate_wide(rng, size):
    pool = "income children travel savings rooms commute sleep exercise satisfaction visits".split()
    questions = rng.sample(pool, rng.randint(2, min(9, 4 + size // 3)))
    middle = rng.choice([1, 3, 5, 8, 18, 40, 100])
    pairs = []
    for index, question in enumerate(questions):
        if index and rng.random() < 0.8:
            other = rng.choice(questions[:index] + [questions[index - 1]] * 2)
            pairs.append((question, (other, middle + rng.randint(-1, 1))))
    rng.shuffle(pairs)
    replies = []
    for index in range(size):
        value = rng.choice([0, rng.randint(1, 2 * middle)] + [middle + change for change in (-1, 0, 0, 1, 1, 2)])
        replies.append((questions[0] if index == 0 and rng.random() < 0.6 else rng.choice(questions), value))
    return dict(replies=replies, conditions=dict(pairs))
