SUMMARY = "Joins the words by hyphens."
RULES = {
    "SKIP_FIRST": "The first word is left out.",
    "REVERSE": "The order is reversed.",
    "UNDERSCORE": "Underscores replace the hyphens.",
    "UPPER": "It is in upper case.",
    "HASH": "A '#' is put in front.",
}


def title_tag(title):
    words = title.split()
    if SKIP_FIRST:
        words = words[1:]
    if REVERSE:
        words = words[::-1]
    text = ("_" if UNDERSCORE else "-").join(words)
    if UPPER:
        text = text.upper()
    return "#" + text if HASH else text


INPUTS = "`title` is a text of 3 or more lower-case words with single spaces."
WORDS = "gate long unit net safe wall rat arm gold farm fox map duck jam bag mud owl bank".split()
OTHER_WORDS = "lemon pencil river dolphin rabbit harbour pillow island walnut marble window helmet".split()


def generate(rng):
    return dict(title=" ".join(rng.sample(WORDS, rng.choice([3, 3, 4]))))


def generate_wide(rng):
    return dict(title=" ".join(rng.sample(OTHER_WORDS, rng.randint(3, 8))))
