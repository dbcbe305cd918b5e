SUMMARY = "Returns the last word."
RULES = {
    "FIRST": "It takes the first word instead.",
    "MIRROR": "It is spelt backwards.",
    "UPPER": "It is in upper case.",
    "TWICE": "The word comes twice.",
    "BANG": "A '!' is added at the end.",
}


def pick_word(text):
    word = text.split()[0 if FIRST else -1]
    if MIRROR:
        word = word[::-1]
    if UPPER:
        word = word.upper()
    if TWICE:
        word = word * 2
    return word + "!" if BANG else word


INPUTS = "`text` is a text of 3 or more lower-case words with single spaces."
WORDS = "lamp wall war pen job fire mud tree ship rock mail nut town wood farm wolf gas desk".split()
OTHER_WORDS = "anchor feather napkin drawer jacket pepper biscuit insect apricot walnut mirror spider".split()


def generate(rng):
    return dict(text=" ".join(rng.sample(WORDS, rng.choice([3, 3, 4]))))


def generate_wide(rng):
    return dict(text=" ".join(rng.sample(OTHER_WORDS, rng.randint(3, 8))))
