SUMMARY = "Splits the key at its underscores."
RULES = {
    "UPPER": "They are in upper case.",
    "SKIP_LAST": "The last part is left out.",
    "REVERSE": "The order is reversed.",
    "TWICE": "The list comes twice.",
    "TUPLE": "It returns a tuple.",
}


def part_view(key):
    if UPPER:
        key = key.upper()
    parts = key.split("_")
    if SKIP_LAST:
        parts = parts[:-1]
    if REVERSE:
        parts = parts[::-1]
    if TWICE:
        parts = parts * 2
    return tuple(parts) if TUPLE else parts


INPUTS = "`key` is 2 or more lower-case words with underscores between them."
WORDS = "desk lake wolf king farm cake bird blue door job kid zip milk red path pen rock land".split()
OTHER_WORDS = "forest needle blanket uncle whistle saddle velvet violin cabbage lemon tunnel anchor".split()


def generate(rng):
    return dict(key="_".join(rng.sample(WORDS, rng.choice([2, 3, 3]))))


def generate_wide(rng):
    return dict(key="_".join(rng.sample(OTHER_WORDS, rng.randint(2, 6))))
