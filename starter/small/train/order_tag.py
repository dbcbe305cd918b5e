SUMMARY = "Writes the item, a colon and the count."
RULES = {
    "TIMES": "An 'x' stands before the count.",
    "UNIT": "' pcs' follows the count.",
    "BANG": "A '!' is added at the end.",
    "HASH": "A '#' is put in front.",
    "BRACKETS": "It is put in brackets.",
}


def order_tag(item, count):
    tag = f"{item}: x{count}" if TIMES else f"{item}: {count}"
    if UNIT:
        tag = tag + " pcs"
    if BANG:
        tag = tag + "!"
    if HASH:
        tag = "#" + tag
    return "[" + tag + "]" if BRACKETS else tag


INPUTS = "`item` is a lower-case word, and `count` is a positive whole number."
NOUNS = "bird cake ship fan dog desk ring lamp car cat egg cup pig bag hat map book game".split()
OTHER_NOUNS = "pencil mirror ladder jacket rabbit kitten kettle umbrella hammer needle anchor saddle".split()


def generate(rng):
    return dict(item=rng.choice(NOUNS), count=rng.randint(2, 19))


def generate_wide(rng):
    return dict(item=rng.choice(OTHER_NOUNS), count=rng.randint(2, 900))
