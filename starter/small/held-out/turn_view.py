SUMMARY = "Moves the first number to the end."
RULES = {
    "TENFOLD": "Each one is multiplied by 10.",
    "SKIP_FIRST": "The first number of the result is left out.",
    "TWICE": "The list comes twice.",
    "ZERO": "A 0 is put in front.",
    "TUPLE": "It returns a tuple.",
}


def turn_view(numbers):
    result = numbers[1:] + numbers[:1]
    if TENFOLD:
        result = [n * 10 for n in result]
    if SKIP_FIRST:
        result = result[1:]
    if TWICE:
        result = result * 2
    if ZERO:
        result = [0] + result
    return tuple(result) if TUPLE else result


INPUTS = "`numbers` is a list of 3 or more positive whole numbers."


def generate(rng):
    return dict(numbers=rng.sample(range(1, 10), rng.choice([3, 3, 4])))


def generate_wide(rng):
    return dict(numbers=rng.choices(rng.sample(range(1, 100), 9), k=rng.randint(3, 9)))
