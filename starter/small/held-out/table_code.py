SUMMARY = "Lists the sum of each row."
RULES = {
    "NEGATE": "Each one is negated.",
    "REVERSE": "The order is reversed.",
    "TWICE": "The list comes twice.",
    "ZERO": "A 0 is put in front.",
    "TUPLE": "It returns a tuple.",
}


def table_code(rows):
    sums = [-sum(row) if NEGATE else sum(row) for row in rows]
    if REVERSE:
        sums = sums[::-1]
    if TWICE:
        sums = sums * 2
    if ZERO:
        sums = [0] + sums
    return tuple(sums) if TUPLE else sums


INPUTS = "`rows` is a list of 2 or more lists, each of 2 or more positive whole numbers."


def generate(rng):
    return dict(rows=[rng.sample(range(1, 10), rng.choice([2, 2, 2, 3])) for _ in range(rng.choice([2, 2, 3]))])


def generate_wide(rng):
    return dict(rows=[rng.sample(range(1, 100), rng.randint(2, 4)) for _ in range(rng.randint(2, 5))])
