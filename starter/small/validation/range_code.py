SUMMARY = "Subtracts the smallest number from the largest."
RULES = {
    "NEGATE": "The sign is flipped.",
    "TENFOLD": "It is multiplied by 10.",
    "THOUSAND": "1000 is added.",
    "TEXT": "It is returned as a text.",
    "LIST": "It is returned in a list.",
}


def range_code(numbers):
    gap = max(numbers) - min(numbers)
    if NEGATE:
        gap = -gap
    if TENFOLD:
        gap = gap * 10
    if THOUSAND:
        gap = gap + 1000
    if TEXT:
        gap = str(gap)
    return [gap] if LIST else gap


INPUTS = "`numbers` is a list of 3 or more positive whole numbers."


def generate(rng):
    return dict(numbers=rng.sample(range(1, 10), rng.choice([3, 3, 4])))


def generate_wide(rng):
    return dict(numbers=rng.choices(rng.sample(range(1, 100), 9), k=rng.randint(3, 9)))
