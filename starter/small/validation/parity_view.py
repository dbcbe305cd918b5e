SUMMARY = "Keeps the even numbers."
RULES = {
    "NEGATE": "Each one is negated.",
    "ODD": "It keeps the odd ones instead.",
    "TWICE": "The list comes twice.",
    "ZERO": "A 0 is put in front.",
    "TUPLE": "It returns a tuple.",
}


def parity_view(numbers):
    result = [-n if NEGATE else n for n in numbers if n % 2 == (1 if ODD else 0)]
    if TWICE:
        result = result * 2
    if ZERO:
        result = [0] + result
    return tuple(result) if TUPLE else result


INPUTS = "`numbers` is a list of 4 or more different positive whole numbers."


def generate(rng):
    return dict(numbers=rng.sample(range(1, 10), rng.choice([4, 4, 5])))


def generate_wide(rng):
    return dict(numbers=rng.sample(range(1, 100), rng.randint(4, 9)))
