SUMMARY = "Adds a '?' to each word."
RULES = {
    "TITLE": "Each word has a capital.",
    "SKIP_FIRST": "The first word is left out.",
    "REVERSE": "The order is reversed.",
    "TWICE": "The list comes twice.",
    "JOIN": "They are joined by '-'.",
}


def query_view(words):
    result = [(word.title() if TITLE else word) + "?" for word in words]
    if SKIP_FIRST:
        result = result[1:]
    if REVERSE:
        result = result[::-1]
    if TWICE:
        result = result * 2
    return "-".join(result) if JOIN else result


INPUTS = "`words` is a list of 2 or more lower-case words."
WORDS = "box van bank rich town city news fire jam view wave cold farm sand wall mind fan pen".split()
OTHER_WORDS = "hammer violin oyster valley mirror silver island whistle thimble pepper blanket insect".split()


def generate(rng):
    return dict(words=rng.sample(WORDS, rng.choice([2, 2, 3])))


def generate_wide(rng):
    return dict(words=rng.sample(OTHER_WORDS, rng.randint(2, 7)))
