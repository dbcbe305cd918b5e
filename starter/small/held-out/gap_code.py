SUMMARY = "Returns how far apart the numbers are."
RULES = {
    "NEGATE": "The sign is flipped.",
    "TENFOLD": "It is multiplied by 10.",
    "THOUSAND": "1000 is added.",
    "TEXT": "It is returned as a text.",
    "LIST": "It is returned in a list.",
}


def gap_code(a, b):
    gap = abs(a - b)
    if NEGATE:
        gap = -gap
    if TENFOLD:
        gap = gap * 10
    if THOUSAND:
        gap = gap + 1000
    if TEXT:
        gap = str(gap)
    return [gap] if LIST else gap


INPUTS = "`a` is a positive whole number, and `b` is a positive whole number."


def generate(rng):
    return dict(a=rng.randint(2, 19), b=rng.randint(2, 9))


def generate_wide(rng):
    return dict(a=rng.randint(2, 900), b=rng.randint(2, 60))
