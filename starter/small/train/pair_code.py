SUMMARY = "Joins the two words."
RULES = {
    "SWAP": "The second word comes first.",
    "HYPHEN": "A hyphen stands between them.",
    "UPPER": "It is in upper case.",
    "TWICE": "The joined words come twice.",
    "BANG": "A '!' is added at the end.",
}


def pair_code(first, second):
    if SWAP:
        word = second + "-" + first if HYPHEN else second + first
    else:
        word = first + "-" + second if HYPHEN else first + second
    if UPPER:
        word = word.upper()
    if TWICE:
        word = word * 2
    return word + "!" if BANG else word


INPUTS = "`first` is a lower-case word, and `second` is a lower-case word."
WORDS = "ship kind big bird wave ear road high zip web fast unit war nest rock pink owl wolf".split()
OTHER_WORDS = "pencil garden ladder dolphin anchor meadow spider kitten needle mirror window feather".split()


def generate(rng):
    return dict(first=rng.choice(WORDS), second=rng.choice(WORDS))


def generate_wide(rng):
    return dict(first=rng.choice(OTHER_WORDS), second=rng.choice(OTHER_WORDS))
