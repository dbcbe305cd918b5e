SUMMARY = "Joins the parts of the path by ' > '."
RULES = {
    "SKIP_LAST": "The last part is left out.",
    "REVERSE": "The order is reversed.",
    "TITLE": "It is in title case.",
    "DOT": "A '.' is added at the end.",
    "BRACKETS": "It is put in brackets.",
}


def path_label(path):
    parts = path.split("/")
    if SKIP_LAST:
        parts = parts[:-1]
    if REVERSE:
        parts = parts[::-1]
    text = " > ".join(parts)
    if TITLE:
        text = text.title()
    if DOT:
        text = text + "."
    return "[" + text + "]" if BRACKETS else text


INPUTS = "`path` is 3 or more lower-case words with slashes between them."
WORDS = "rain long ice zone gas word game kind lake war team map desk mud sand land wall hand".split()
OTHER_WORDS = "jacket meadow thimble whistle glacier valley helmet insect forest drawer violin cabbage".split()


def generate(rng):
    return dict(path="/".join(rng.sample(WORDS, rng.choice([3, 3, 4]))))


def generate_wide(rng):
    return dict(path="/".join(rng.sample(OTHER_WORDS, rng.randint(3, 7))))
