SUMMARY = "Joins the words, with a '#' in front."
RULES = {
    "REVERSE": "The order is reversed.",
    "UNDERSCORE": "Underscores stand between the words.",
    "UPPER": "It is in upper case.",
    "BANG": "A '!' is added at the end.",
    "BRACKETS": "It is put in brackets.",
}


def topic_tag(text):
    words = text.split()
    if REVERSE:
        words = words[::-1]
    tag = "#" + ("_" if UNDERSCORE else "").join(words)
    if UPPER:
        tag = tag.upper()
    if BANG:
        tag = tag + "!"
    return "[" + tag + "]" if BRACKETS else tag


INPUTS = "`text` is a text of 2 or more lower-case words with single spaces."
WORDS = "ear moon gold safe ship rice gate time land wall bed ice hen egg pig dark nest zip".split()
OTHER_WORDS = "mirror ribbon jungle whistle lemon blanket saddle pepper silver feather biscuit kettle".split()


def generate(rng):
    return dict(text=" ".join(rng.sample(WORDS, rng.choice([2, 2, 3]))))


def generate_wide(rng):
    return dict(text=" ".join(rng.sample(OTHER_WORDS, rng.randint(2, 6))))
