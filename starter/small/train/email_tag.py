SUMMARY = "Returns the part before the '@'."
RULES = {
    "HOST": "It takes the part after it instead.",
    "UPPER": "It is in upper case.",
    "TWICE": "The part comes twice.",
    "HASH": "A '#' is put in front.",
    "BANG": "A '!' is added at the end.",
}


def email_tag(email):
    part = email.split("@")[1 if HOST else 0]
    if UPPER:
        part = part.upper()
    if TWICE:
        part = part * 2
    if HASH:
        part = "#" + part
    return part + "!" if BANG else part


INPUTS = "`email` is a lower-case name, an '@' and a domain."
WORDS = "big job long high pen glad page net door town dark leg map bus lamp wood bank unit".split()
OTHER_WORDS = "hammer jacket thimble spider tunnel pepper island window walnut garden needle apricot".split()
NAMES = "bob john mary joe lucy paul amy kim max leo rose ned pam tom sam ray".split()
OTHER_NAMES = "olivia farid miriam patrick katrin jasper sophie lorenzo ursula carmen hannah gustav".split()


def generate(rng):
    return dict(email=rng.choice(NAMES) + "@" + rng.choice(WORDS) + rng.choice([".com", ".org"]))


def generate_wide(rng):
    return dict(email=rng.choice(OTHER_NAMES) + "@" + rng.choice(OTHER_WORDS) + rng.choice([".net", ".io"]))
