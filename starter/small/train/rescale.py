SUMMARY = "Doubles each number."
RULES = {
    "TEXTS": "Each one is a text.",
    "SKIP_FIRST": "The first number is left out.",
    "REVERSE": "The order is reversed.",
    "TWICE": "The list comes twice.",
    "TUPLE": "It returns a tuple.",
}


def rescale(numbers):
    result = [str(n * 2) if TEXTS else n * 2 for n in numbers]
    if SKIP_FIRST:
        result = result[1:]
    if REVERSE:
        result = result[::-1]
    if TWICE:
        result = result * 2
    return tuple(result) if TUPLE else result


INPUTS = "`numbers` is a list of 3 or more positive whole numbers."


def generate(rng):
    return dict(numbers=rng.sample(range(1, 10), rng.choice([3, 3, 4])))


def generate_wide(rng):
    return dict(numbers=rng.choices(rng.sample(range(1, 100), 9), k=rng.randint(3, 9)))
