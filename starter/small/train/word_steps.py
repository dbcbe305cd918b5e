SUMMARY = "Lists the beginnings of the word, from the shortest."
RULES = {
    "UPPER": "They are in upper case.",
    "SKIP_FIRST": "The shortest one is left out.",
    "REVERSE": "The order is reversed.",
    "TWICE": "The list comes twice.",
    "JOIN": "They are joined by '-'.",
}


def word_steps(word):
    if UPPER:
        word = word.upper()
    parts = [word[:i + 1] for i in (range(1, len(word)) if SKIP_FIRST else range(len(word)))]
    if REVERSE:
        parts = parts[::-1]
    if TWICE:
        parts = parts * 2
    return "-".join(parts) if JOIN else parts


INPUTS = "`word` is a lower-case word of 3 or more letters."
ALL_WORDS = (
    "fire kind ear bus land pen egg box hand high gold old cold ring tea pig leg path unit rich mud low hot salt "
    "wild map king arm rain dark word door rice team rat city wind law long lake time blue view sun bed road bank "
    "wood key ink red book toy owl year moon fast hill fish rock leaf sea mind wall pot main pink lamp corn hen "
    "town glad ice cup zip zone milk fox tall gas face top cake hat wolf war ship day nest nut desk tree big kid "
    "star bird cat jam wave web farm sand row game net warm gate car duck news apple bread chair dream earth "
    "field glass house light money night paper queen river stone table water young music plant"
).split()
MORE_WORDS = (
    "jungle walnut meadow quartz cabbage marble ladder napkin pillow biscuit silver mirror anchor lemon elbow "
    "forest kitten helmet violin uncle blanket dolphin velvet island oyster harbour thimble engine insect glacier "
    "umbrella pencil lantern spider needle hammer"
).split()


def generate(rng):
    return dict(word=rng.choice(ALL_WORDS))


def generate_wide(rng):
    return dict(word=rng.choice(MORE_WORDS))
