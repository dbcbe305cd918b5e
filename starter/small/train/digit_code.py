SUMMARY = "Lists the digits of the number."
RULES = {
    "NEGATE": "Each one is negated.",
    "SKIP_FIRST": "The first digit is left out.",
    "REVERSE": "The order is reversed.",
    "TWICE": "The list comes twice.",
    "TUPLE": "It returns a tuple.",
}


def digit_code(number):
    result = [-int(d) if NEGATE else int(d) for d in str(number)]
    if SKIP_FIRST:
        result = result[1:]
    if REVERSE:
        result = result[::-1]
    if TWICE:
        result = result * 2
    return tuple(result) if TUPLE else result


INPUTS = "`number` is a whole number of 3 or more digits."


def generate(rng):
    return dict(number=rng.randint(100, rng.choice([999, 999, 9999])))


def generate_wide(rng):
    return dict(number=rng.randint(1000, 10 ** rng.randint(4, 9)))
