SUMMARY = "Joins the name and the host by '@'."
RULES = {
    "SWAP": "The host comes first.",
    "DOMAIN": "'.org' is added at the end.",
    "UPPER": "It is in upper case.",
    "BRACKETS": "It is put in brackets.",
    "LIST": "It is returned in a list.",
}


def address_tag(name, host):
    email = host + "@" + name if SWAP else name + "@" + host
    if DOMAIN:
        email = email + ".org"
    if UPPER:
        email = email.upper()
    if BRACKETS:
        email = "[" + email + "]"
    return [email] if LIST else email


INPUTS = "`name` is a lower-case name, and `host` is a lower-case word."
OTHER_WORDS = "island lemon violin zebra marble kettle biscuit meadow rabbit drawer insect quartz".split()
NAMES = "sam john mary ray fred max paul ian dan ned pam eve lucy joe ben rose".split()
OTHER_NAMES = "gustav nathan eleanor ursula lorenzo olivia rashid dmitri bernard abigail sophie farid".split()


def generate(rng):
    return dict(name=rng.choice(NAMES), host=rng.choice("mail web post net home work shop school club news".split()))


def generate_wide(rng):
    return dict(name=rng.choice(OTHER_NAMES), host=rng.choice(OTHER_WORDS))
