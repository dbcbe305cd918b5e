SUMMARY = "Splits the text into words."
RULES = {
    "TITLE": "Each word has a capital.",
    "SKIP_LAST": "The last word is left out.",
    "SORT": "The words are sorted.",
    "END": "The word 'end' is added at the end.",
    "JOIN": "They are joined by '-'.",
}


def text_view(text):
    if TITLE:
        text = text.title()
    words = text.split()
    if SKIP_LAST:
        words = words[:-1]
    if SORT:
        words = sorted(words)
    if END:
        words = words + ["end"]
    return "-".join(words) if JOIN else words


INPUTS = "`text` is a text of 3 or more lower-case words with single spaces."
WORDS = "iron team fan egg page rice hand book ice nut word low glad sky gas cold milk door".split()
OTHER_WORDS = "meadow umbrella ladder marble napkin feather dolphin harbour apricot tunnel silver kitten".split()


def generate(rng):
    return dict(text=" ".join(rng.sample(WORDS, rng.choice([3, 3, 4]))))


def generate_wide(rng):
    return dict(text=" ".join(rng.sample(OTHER_WORDS, rng.randint(3, 8))))
