SUMMARY = "Returns the largest number."
RULES = {
    "SMALLEST": "It takes the smallest instead.",
    "NEGATE": "The sign is flipped.",
    "TENFOLD": "It is multiplied by 10.",
    "TEXT": "It is returned as a text.",
    "LIST": "It is returned in a list.",
}


def pick_number(numbers):
    best = min(numbers) if SMALLEST else max(numbers)
    if NEGATE:
        best = -best
    if TENFOLD:
        best = best * 10
    if TEXT:
        best = str(best)
    return [best] if LIST else best


INPUTS = "`numbers` is a list of 3 or more positive whole numbers."


def generate(rng):
    return dict(numbers=rng.sample(range(1, 10), rng.choice([3, 3, 4])))


def generate_wide(rng):
    return dict(numbers=rng.choices(rng.sample(range(1, 100), 9), k=rng.randint(3, 9)))
