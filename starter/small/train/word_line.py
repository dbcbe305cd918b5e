SUMMARY = "Joins the words by spaces."
RULES = {
    "SKIP_LAST": "The last word is left out.",
    "REVERSE": "The order is reversed.",
    "COMMAS": "A comma stands before each space.",
    "TITLE": "It is in title case.",
    "BANG": "A '!' is added at the end.",
}


def word_line(words):
    if SKIP_LAST:
        words = words[:-1]
    if REVERSE:
        words = words[::-1]
    text = (", " if COMMAS else " ").join(words)
    if TITLE:
        text = text.title()
    return text + "!" if BANG else text


INPUTS = "`words` is a list of 3 or more lower-case words."
WORDS = "road hat car cold job hot big nut ring box pig bus bag nest wave tree wood row".split()
OTHER_WORDS = "umbrella walnut forest helmet needle zebra napkin island pillow meadow tunnel biscuit".split()


def generate(rng):
    return dict(words=rng.sample(WORDS, rng.choice([3, 3, 4])))


def generate_wide(rng):
    return dict(words=rng.choices(OTHER_WORDS, k=rng.randint(3, 8)))
