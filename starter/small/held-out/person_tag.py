SUMMARY = "Writes the last name, a comma and the first name."
RULES = {
    "INITIAL": "The first name is cut to one letter.",
    "TITLE": "It is in title case.",
    "DOT": "A '.' is added at the end.",
    "HASH": "A '#' is put in front.",
    "BRACKETS": "It is put in brackets.",
}


def person_tag(name):
    names = name.split()
    text = names[-1] + ", " + (names[0][0] if INITIAL else names[0])
    if TITLE:
        text = text.title()
    if DOT:
        text = text + "."
    if HASH:
        text = "#" + text
    return "[" + text + "]" if BRACKETS else text


INPUTS = "`name` is 2 or more lower-case names with single spaces."
NAMES = "mark ben ray amy ian lucy mary ann dan tom eve bob paul ned leo fred".split()
OTHER_NAMES = "abigail carmen ingrid hannah jasper patrick sophie katrin gustav farid eleanor dmitri".split()


def generate(rng):
    return dict(name=" ".join(rng.sample(NAMES, rng.choice([2, 3, 3]))))


def generate_wide(rng):
    return dict(name=" ".join(rng.sample(OTHER_NAMES, rng.randint(2, 5))))
