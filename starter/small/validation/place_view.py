SUMMARY = "Gives each word its position, from 0."
RULES = {
    "REVERSE": "The order is reversed.",
    "TITLE": "Each word has a capital.",
    "TEXTS": "Each position is a text.",
    "FROM_ONE": "Positions begin with 1 instead.",
    "PAIRS": "It returns a list of the pairs.",
}


def place_view(words):
    if REVERSE:
        words = words[::-1]
    result = {(word.title() if TITLE else word): (str(i) if TEXTS else i) for i, word in enumerate(words, 1 if FROM_ONE else 0)}
    return list(result.items()) if PAIRS else result


INPUTS = "`words` is a list of 2 or more lower-case words."
WORDS = "tall fan big dark nut news desk kind snow hat wolf fox mind cat main law gate gift".split()
OTHER_WORDS = "quartz dolphin valley pillow walnut meadow garden uncle elbow jacket compass glacier".split()


def generate(rng):
    return dict(words=rng.sample(WORDS, rng.choice([2, 2, 3])))


def generate_wide(rng):
    return dict(words=rng.sample(OTHER_WORDS, rng.randint(2, 7)))
