SUMMARY = "Lists the values."
RULES = {
    "TENFOLD": "Each one is multiplied by 10.",
    "REVERSE": "The order is reversed.",
    "TWICE": "The list comes twice.",
    "ZERO": "A 0 is put in front.",
    "TUPLE": "It returns a tuple.",
}


def value_code(stock):
    values = [n * 10 for n in stock.values()] if TENFOLD else list(stock.values())
    if REVERSE:
        values = values[::-1]
    if TWICE:
        values = values * 2
    if ZERO:
        values = [0] + values
    return tuple(values) if TUPLE else values


INPUTS = "`stock` is a dict from 2 or more lower-case words to different positive whole numbers."
WORDS = "key day top big pink rock unit cold mind ice safe sand game map old hat hot ship".split()
OTHER_WORDS = "tomato napkin ladder tunnel oyster blanket window zebra orange velvet forest violin".split()


def generate(rng):
    return dict(stock=dict(zip(rng.sample(WORDS, rng.choice([2, 3, 3])), rng.sample(range(1, 10), 3))))


def generate_wide(rng):
    return dict(stock=dict(zip(rng.sample(OTHER_WORDS, rng.randint(2, 7)), rng.sample(range(1, 100), 7))))
