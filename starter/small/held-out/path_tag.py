SUMMARY = "Joins the parts of the path by dots."
RULES = {
    "SKIP_FIRST": "The first part is left out.",
    "REVERSE": "The order is reversed.",
    "UPPER": "It is in upper case.",
    "BANG": "A '!' is added at the end.",
    "HASH": "A '#' is put in front.",
}


def path_tag(path):
    parts = path.split("/")
    if SKIP_FIRST:
        parts = parts[1:]
    if REVERSE:
        parts = parts[::-1]
    text = ".".join(parts)
    if UPPER:
        text = text.upper()
    if BANG:
        text = text + "!"
    return "#" + text if HASH else text


INPUTS = "`path` is 3 or more lower-case words with slashes between them."
WORDS = "leaf fox song road hat net long safe big snow park door wolf kind tall ear path team".split()
OTHER_WORDS = "yoghurt elbow glacier napkin needle tunnel cabbage jungle zebra kitten helmet forest".split()


def generate(rng):
    return dict(path="/".join(rng.sample(WORDS, rng.choice([3, 3, 4]))))


def generate_wide(rng):
    return dict(path="/".join(rng.sample(OTHER_WORDS, rng.randint(3, 7))))
