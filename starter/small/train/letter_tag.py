SUMMARY = "Puts hyphens between the letters."
RULES = {
    "SKIP_FIRST": "The first letter is left out.",
    "SPACES": "Spaces replace the hyphens.",
    "UPPER": "It is in upper case.",
    "DOT": "A '.' is added at the end.",
    "BRACKETS": "It is put in brackets.",
}


def letter_tag(word):
    if SKIP_FIRST:
        word = word[1:]
    text = (" " if SPACES else "-").join(word)
    if UPPER:
        text = text.upper()
    if DOT:
        text = text + "."
    return "[" + text + "]" if BRACKETS else text


INPUTS = "`word` is a lower-case word of 3 or more letters."
ALL_WORDS = (
    "song blue duck leg bird door toy pen game safe sun snow road mind sand oil cat ink wall view rat star salt "
    "hat main desk red glad gift news tree leaf bus hill land nut home day van net box lake tea note pink zip "
    "wave high lamp gate web map pig book team bed cup rice jam fire word new wood car city town job big mud law "
    "war gas egg old fan corn time hand ice rock wind wolf hen ear long cold nest rich low path ship hot fast fox "
    "zone king bank year bag row dog rain ring warm arm moon fish face wild kid apple bread chair dream earth "
    "field glass house light money night paper queen river stone table water young music plant"
).split()
MORE_WORDS = (
    "napkin uncle harbour lantern forest anchor jacket hammer insect mirror tomato ladder drawer yoghurt kitten "
    "spider oyster pepper meadow silver biscuit quartz violin pillow umbrella saddle whistle walnut lemon marble "
    "helmet zebra apricot glacier window valley"
).split()


def generate(rng):
    return dict(word=rng.choice(ALL_WORDS))


def generate_wide(rng):
    return dict(word=rng.choice(MORE_WORDS))
