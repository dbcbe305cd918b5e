SUMMARY = "Splits the line at its commas."
RULES = {
    "UPPER": "They are in upper case.",
    "SKIP_FIRST": "The first part is left out.",
    "REVERSE": "The order is reversed.",
    "TWICE": "The list comes twice.",
    "TUPLE": "It returns a tuple.",
}


def line_view(line):
    if UPPER:
        line = line.upper()
    parts = line.split(",")
    if SKIP_FIRST:
        parts = parts[1:]
    if REVERSE:
        parts = parts[::-1]
    if TWICE:
        parts = parts * 2
    return tuple(parts) if TUPLE else parts


INPUTS = "`line` is 3 or more lower-case words with commas between them."
WORDS = "pink pot hill moon city ear hot pen tall wolf safe iron net bag warm high owl dog".split()
OTHER_WORDS = "dolphin violin spider tomato jacket pencil feather thimble apricot mirror valley insect".split()


def generate(rng):
    return dict(line=",".join(rng.sample(WORDS, rng.choice([3, 3, 4]))))


def generate_wide(rng):
    return dict(line=",".join(rng.sample(OTHER_WORDS, rng.randint(3, 8))))
