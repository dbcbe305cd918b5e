SUMMARY = "Returns the second word."
RULES = {
    "MIRROR": "It is spelt backwards.",
    "TITLE": "It is in title case.",
    "TWICE": "The word comes twice.",
    "DOT": "A '.' is added at the end.",
    "BRACKETS": "It is put in brackets.",
}


def phrase_code(text):
    word = text.split()[1]
    if MIRROR:
        word = word[::-1]
    if TITLE:
        word = word.title()
    if TWICE:
        word = word * 2
    if DOT:
        word = word + "."
    return "[" + word + "]" if BRACKETS else word


INPUTS = "`text` is a text of 3 or more lower-case words with single spaces."
WORDS = "bus new fan sky ink moon sea pink bag car mud kid top unit hat ear gas kind".split()
OTHER_WORDS = "marble river whistle pencil garden pepper violin anchor velvet island blanket yoghurt".split()


def generate(rng):
    return dict(text=" ".join(rng.sample(WORDS, rng.choice([3, 3, 4]))))


def generate_wide(rng):
    return dict(text=" ".join(rng.sample(OTHER_WORDS, rng.randint(3, 8))))
