SUMMARY = "Lists the square of each number."
RULES = {
    "NEGATE": "Each one is negated.",
    "REVERSE": "The order is reversed.",
    "TWICE": "The list comes twice.",
    "ZERO": "A 0 is put in front.",
    "TUPLE": "It returns a tuple.",
}


def square_code(numbers):
    result = [-n * n if NEGATE else n * n for n in numbers]
    if REVERSE:
        result = result[::-1]
    if TWICE:
        result = result * 2
    if ZERO:
        result = [0] + result
    return tuple(result) if TUPLE else result


INPUTS = "`numbers` is a list of 2 or more positive whole numbers."


def generate(rng):
    return dict(numbers=rng.sample(range(1, 10), rng.choice([2, 2, 3])))


def generate_wide(rng):
    return dict(numbers=rng.sample(range(1, 100), rng.randint(2, 6)))
