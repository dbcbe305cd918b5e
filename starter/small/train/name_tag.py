SUMMARY = "Joins the first letters of the names."
RULES = {
    "REVERSE": "The order is reversed.",
    "DOTS": "Dots stand between the letters.",
    "UPPER": "It is in upper case.",
    "HASH": "A '#' is put in front.",
    "BRACKETS": "It is put in brackets.",
}


def name_tag(name):
    names = name.split()
    if REVERSE:
        names = names[::-1]
    letters = ("." if DOTS else "").join(part[0] for part in names)
    if UPPER:
        letters = letters.upper()
    if HASH:
        letters = "#" + letters
    return "[" + letters + "]" if BRACKETS else letters


INPUTS = "`name` is 2 or more lower-case names with single spaces."
NAMES = "lucy ann jane leo pam bob max dan kim mark joe ned sam ben amy rose".split()
OTHER_NAMES = "sophie katrin eleanor lorenzo ingrid abigail jasper ursula hannah rashid tobias carmen".split()


def generate(rng):
    return dict(name=" ".join(rng.sample(NAMES, rng.choice([2, 3, 3]))))


def generate_wide(rng):
    return dict(name=" ".join(rng.sample(OTHER_NAMES, rng.randint(2, 5))))
