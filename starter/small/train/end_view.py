SUMMARY = "Lists the first and the last number."
RULES = {
    "SWAP": "The last number comes first.",
    "TENFOLD": "Each one is multiplied by 10.",
    "TWICE": "The list comes twice.",
    "ZERO": "A 0 is put in front.",
    "TUPLE": "It returns a tuple.",
}


def end_view(numbers):
    pair = [numbers[-1], numbers[0]] if SWAP else [numbers[0], numbers[-1]]
    if TENFOLD:
        pair = [numbers[-1] * 10, numbers[0] * 10] if SWAP else [numbers[0] * 10, numbers[-1] * 10]
    if TWICE:
        pair = pair * 2
    if ZERO:
        pair = [0] + pair
    return tuple(pair) if TUPLE else pair


INPUTS = "`numbers` is a list of 3 or more positive whole numbers."


def generate(rng):
    return dict(numbers=rng.sample(range(1, 10), rng.choice([3, 3, 4])))


def generate_wide(rng):
    return dict(numbers=rng.choices(rng.sample(range(1, 100), 9), k=rng.randint(3, 9)))
