SUMMARY = "Lists `count` numbers in a row, from `start`."
RULES = {
    "TENFOLD": "Each one is multiplied by 10.",
    "REVERSE": "The order is reversed.",
    "TWICE": "The list comes twice.",
    "ZERO": "A 0 is put in front.",
    "TUPLE": "It returns a tuple.",
}


def series(start, count):
    numbers = list(range(start, start + count))
    if TENFOLD:
        numbers = [n * 10 for n in range(start, start + count)]
    if REVERSE:
        numbers = numbers[::-1]
    if TWICE:
        numbers = numbers * 2
    if ZERO:
        numbers = [0] + numbers
    return tuple(numbers) if TUPLE else numbers


INPUTS = "`start` is a positive whole number, and `count` is a whole number of at least 3."


def generate(rng):
    return dict(start=rng.randint(1, 70), count=rng.choice([3, 3, 4]))


def generate_wide(rng):
    return dict(start=rng.randint(1, 900), count=rng.randint(3, 9))
