SUMMARY = "Gives each word the value True."
RULES = {
    "SKIP_FIRST": "The first word is left out.",
    "UPPER": "The words are in upper case.",
    "OFF": "The values are False instead.",
    "OTHER": "The key 'other' gets None.",
    "PAIRS": "It returns a list of the pairs.",
}


def word_table(words):
    if SKIP_FIRST:
        words = words[1:]
    table = {(word.upper() if UPPER else word): (False if OFF else True) for word in words}
    if OTHER:
        table["other"] = None
    return list(table.items()) if PAIRS else table


INPUTS = "`words` is a list of 2 or more lower-case words."
WORDS = "big gas fast high home fish view warm leg rain hen hill wolf gift job key low kind".split()
OTHER_WORDS = "valley feather lemon meadow lantern blanket drawer dolphin ribbon tunnel spider elbow".split()


def generate(rng):
    return dict(words=rng.sample(WORDS, rng.choice([2, 2, 3])))


def generate_wide(rng):
    return dict(words=rng.sample(OTHER_WORDS, rng.randint(2, 7)))
