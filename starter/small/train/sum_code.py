SUMMARY = "Adds the two numbers."
RULES = {
    "NEGATE": "The sign is flipped.",
    "TENFOLD": "It is multiplied by 10.",
    "THOUSAND": "1000 is added.",
    "TEXT": "It is returned as a text.",
    "LIST": "It is returned in a list.",
}


def sum_code(a, b):
    total = a + b
    if NEGATE:
        total = -total
    if TENFOLD:
        total = total * 10
    if THOUSAND:
        total = total + 1000
    if TEXT:
        total = str(total)
    return [total] if LIST else total


INPUTS = "`a` is a positive whole number, and `b` is a positive whole number."


def generate(rng):
    return dict(a=rng.randint(2, 19), b=rng.randint(2, 9))


def generate_wide(rng):
    return dict(a=rng.randint(2, 900), b=rng.randint(2, 60))
