SUMMARY = "Sorts the scores in ascending order."
RULES = {
    "TENFOLD": "Each one is multiplied by 10.",
    "REVERSE": "The order is reversed.",
    "TWICE": "The list comes twice.",
    "ZERO": "A 0 is put in front.",
    "TUPLE": "It returns a tuple.",
}


def score_view(scores):
    result = sorted([n * 10 for n in scores] if TENFOLD else scores)
    if REVERSE:
        result = result[::-1]
    if TWICE:
        result = result * 2
    if ZERO:
        result = [0] + result
    return tuple(result) if TUPLE else result


INPUTS = "`scores` is a list of 3 or more positive whole numbers."


def generate(rng):
    return dict(scores=rng.sample(range(1, 10), rng.choice([3, 3, 4])))


def generate_wide(rng):
    return dict(scores=rng.choices(rng.sample(range(1, 100), 9), k=rng.randint(3, 9)))
