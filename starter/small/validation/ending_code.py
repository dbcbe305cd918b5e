SUMMARY = "Lists the last letter of each word."
RULES = {
    "UPPER": "They are in upper case.",
    "SKIP_LAST": "The last word is left out.",
    "SORT": "The letters are sorted.",
    "TWICE": "The list comes twice.",
    "JOIN": "They are joined by '-'.",
}


def ending_code(words):
    letters = [word[-1].upper() if UPPER else word[-1] for word in words]
    if SKIP_LAST:
        letters = letters[:-1]
    if SORT:
        letters = sorted(letters)
    if TWICE:
        letters = letters * 2
    return "-".join(letters) if JOIN else letters


INPUTS = "`words` is a list of 3 or more lower-case words."
WORDS = "kind book note ring sun iron oil duck key zone rain path king wall high low wolf cold".split()
OTHER_WORDS = "orange rabbit river pillow jungle tomato thimble elbow saddle apricot ladder walnut".split()


def generate(rng):
    return dict(words=rng.sample(WORDS, rng.choice([3, 3, 4])))


def generate_wide(rng):
    return dict(words=rng.choices(OTHER_WORDS, k=rng.randint(3, 8)))
