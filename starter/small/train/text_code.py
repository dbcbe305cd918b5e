SUMMARY = "Removes the spaces."
RULES = {
    "TITLE": "It is in title case.",
    "PLUS": "A '+' stands where a space was.",
    "TWICE": "The joined words come twice.",
    "BANG": "A '!' is added at the end.",
    "HASH": "A '#' is put in front.",
}


def text_code(text):
    if TITLE:
        text = text.title()
    word = text.replace(" ", "+" if PLUS else "")
    if TWICE:
        word = word * 2
    if BANG:
        word = word + "!"
    return "#" + word if HASH else word


INPUTS = "`text` is a text of 2 or more lower-case words with single spaces."
WORDS = "row sun main star park desk gift gold ear fire glad mind top arm egg snow big pig".split()
OTHER_WORDS = "ribbon glacier pencil pepper insect yoghurt uncle needle zebra pillow dolphin saddle".split()


def generate(rng):
    return dict(text=" ".join(rng.sample(WORDS, rng.choice([2, 2, 3]))))


def generate_wide(rng):
    return dict(text=" ".join(rng.sample(OTHER_WORDS, rng.randint(2, 6))))
