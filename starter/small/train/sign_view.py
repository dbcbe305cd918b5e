SUMMARY = "Keeps the positive numbers."
RULES = {
    "TENFOLD": "Each one is multiplied by 10.",
    "NEGATIVE": "It keeps the negative ones instead.",
    "REVERSE": "The order is reversed.",
    "TWICE": "The list comes twice.",
    "TUPLE": "It returns a tuple.",
}


def sign_view(numbers):
    result = [n * 10 if TENFOLD else n for n in numbers if (n < 0 if NEGATIVE else n > 0)]
    if REVERSE:
        result = result[::-1]
    if TWICE:
        result = result * 2
    return tuple(result) if TUPLE else result


INPUTS = "`numbers` is a list of whole numbers."


def generate(rng):
    return dict(numbers=rng.sample([*rng.sample(range(1, 10), 2), *rng.sample(range(-9, 0), 2), 0], k=rng.choice([4, 5])))


def generate_wide(rng):
    return dict(numbers=[rng.choice([0, 1, 1, 1, -1, -1, -1]) * rng.randint(1, 99) for _ in range(rng.randint(3, 9))])
