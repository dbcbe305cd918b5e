SUMMARY = "Turns the underscores into spaces."
RULES = {
    "SLASHES": "The underscores become slashes instead.",
    "TITLE": "It is in title case.",
    "COLON": "A ':' is added at the end.",
    "HASH": "A '#' is put in front.",
    "BRACKETS": "It is put in brackets.",
}


def key_label(key):
    label = key.replace("_", "/" if SLASHES else " ")
    if TITLE:
        label = label.title()
    if COLON:
        label = label + ":"
    if HASH:
        label = "#" + label
    return "[" + label + "]" if BRACKETS else label


INPUTS = "`key` is 2 or more lower-case words with underscores between them."
WORDS = "town mail wild map page milk desk hand row ice gift lamp bus low farm hill jam zip".split()
OTHER_WORDS = "velvet spider mirror uncle oyster window glacier napkin forest drawer river whistle".split()


def generate(rng):
    return dict(key="_".join(rng.sample(WORDS, rng.choice([2, 3, 3]))))


def generate_wide(rng):
    return dict(key="_".join(rng.sample(OTHER_WORDS, rng.randint(2, 6))))
