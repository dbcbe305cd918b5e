SUMMARY = "Lists the first letter of each word."
RULES = {
    "SKIP_FIRST": "The first word is left out.",
    "UPPER": "They are in upper case.",
    "REVERSE": "The order is reversed.",
    "TWICE": "The list comes twice.",
    "JOIN": "They are joined by '-'.",
}


def letter_code(words):
    if SKIP_FIRST:
        words = words[1:]
    letters = [word[0].upper() if UPPER else word[0] for word in words]
    if REVERSE:
        letters = letters[::-1]
    if TWICE:
        letters = letters * 2
    return "-".join(letters) if JOIN else letters


INPUTS = "`words` is a list of 3 or more lower-case words."
WORDS = "nut wall town pig snow park net page bank job gas rich arm land moon row news web".split()
OTHER_WORDS = "spider kettle pepper mirror dolphin umbrella orange helmet harbour pillow glacier anchor".split()


def generate(rng):
    return dict(words=rng.sample(WORDS, rng.choice([3, 3, 4])))


def generate_wide(rng):
    return dict(words=rng.choices(OTHER_WORDS, k=rng.randint(3, 8)))
