SUMMARY = "Lists the length of each word."
RULES = {
    "NEGATE": "Each one is negated.",
    "SKIP_LAST": "The last word is left out.",
    "REVERSE": "The order is reversed.",
    "ZERO": "A 0 is put in front.",
    "TOTAL": "It returns the sum.",
}


def length_code(words):
    lengths = [-len(word) if NEGATE else len(word) for word in words]
    if SKIP_LAST:
        lengths = lengths[:-1]
    if REVERSE:
        lengths = lengths[::-1]
    if ZERO:
        lengths = [0] + lengths
    return sum(lengths) if TOTAL else lengths


INPUTS = "`words` is a list of 3 or more lower-case words."
OTHER_WORDS = "rabbit pillow hammer kitten lantern walnut valley saddle orange pencil apricot compass".split()
MIXED_WORDS = "net box gas red town rich jam big fan go up we apple bread stone water yellow summer".split()


def generate(rng):
    return dict(words=rng.sample(MIXED_WORDS, rng.choice([3, 3, 4])))


def generate_wide(rng):
    return dict(words=rng.sample(OTHER_WORDS, rng.randint(3, 8)))
