SUMMARY = "Adds an 's' to each word."
RULES = {
    "UPPER": "They are in upper case.",
    "SKIP_LAST": "The last word is left out.",
    "REVERSE": "The order is reversed.",
    "TWICE": "The list comes twice.",
    "JOIN": "They are joined by '-'.",
}


def word_forms(words):
    forms = [word.upper() + "S" if UPPER else word + "s" for word in words]
    if SKIP_LAST:
        forms = forms[:-1]
    if REVERSE:
        forms = forms[::-1]
    if TWICE:
        forms = forms * 2
    return "-".join(forms) if JOIN else forms


INPUTS = "`words` is a list of 2 or more lower-case words."
NOUNS = "key hat duck dog pig pen ship bag book game note tree cat map bed ring cup toy".split()
OTHER_NOUNS = "violin helmet needle engine kettle hammer ladder rabbit jacket anchor umbrella mirror".split()


def generate(rng):
    return dict(words=rng.sample(NOUNS, rng.choice([2, 2, 3])))


def generate_wide(rng):
    return dict(words=rng.choices(OTHER_NOUNS, k=rng.randint(2, 7)))
