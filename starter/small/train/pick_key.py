SUMMARY = "Returns the key with the largest value."
RULES = {
    "SMALLEST": "It takes the smallest instead.",
    "UPPER": "It is in upper case.",
    "BANG": "A '!' is added at the end.",
    "HASH": "A '#' is put in front.",
    "BRACKETS": "It is put in brackets.",
}


def pick_key(scores):
    name = min(scores, key=scores.get) if SMALLEST else max(scores, key=scores.get)
    if UPPER:
        name = name.upper()
    if BANG:
        name = name + "!"
    if HASH:
        name = "#" + name
    return "[" + name + "]" if BRACKETS else name


INPUTS = "`scores` is a dict from 2 or more lower-case words to different positive whole numbers."
WORDS = "egg rat leg blue bird zip day owl cold pink box fan wild ship game team gift safe".split()
OTHER_WORDS = "cabbage helmet zebra pillow window spider ribbon quartz pepper thimble compass glacier".split()


def generate(rng):
    return dict(scores=dict(zip(rng.sample(WORDS, rng.choice([2, 3, 3])), rng.sample(range(1, 10), 3))))


def generate_wide(rng):
    return dict(scores=dict(zip(rng.sample(OTHER_WORDS, rng.randint(2, 7)), rng.sample(range(1, 100), 7))))
