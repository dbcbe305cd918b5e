SUMMARY = "Multiplies the width by the height."
RULES = {
    "NEGATE": "The sign is flipped.",
    "TENFOLD": "It is multiplied by 10.",
    "TEXT": "The number becomes a text.",
    "WITH_WIDTH": "It is paired with the width.",
    "LIST": "It is returned in a list.",
}


def product_code(width, height):
    size = width * height
    if NEGATE:
        size = -size
    if TENFOLD:
        size = size * 10
    if TEXT:
        size = str(size)
    if WITH_WIDTH:
        size = (width, size)
    return [size] if LIST else size


INPUTS = "`width` is a positive whole number, and `height` is a positive whole number."


def generate(rng):
    return dict(width=rng.randint(2, 19), height=rng.randint(2, 9))


def generate_wide(rng):
    return dict(width=rng.randint(2, 900), height=rng.randint(2, 60))
