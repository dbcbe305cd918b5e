SUMMARY = "Lists the keys."
RULES = {
    "UPPER": "They are in upper case.",
    "SKIP_FIRST": "The first key is left out.",
    "REVERSE": "The order is reversed.",
    "TWICE": "The list comes twice.",
    "JOIN": "They are joined by '-'.",
}


def key_view(stock):
    names = [key.upper() for key in stock] if UPPER else list(stock)
    if SKIP_FIRST:
        names = names[1:]
    if REVERSE:
        names = names[::-1]
    if TWICE:
        names = names * 2
    return "-".join(names) if JOIN else names


INPUTS = "`stock` is a dict from 2 or more lower-case words to different positive whole numbers."
WORDS = "main old kid oil dark fast bank wind hand zone star arm pink mail red van rich farm".split()
OTHER_WORDS = "window uncle pepper harbour whistle island cabbage mirror biscuit lemon tunnel spider".split()


def generate(rng):
    return dict(stock=dict(zip(rng.sample(WORDS, rng.choice([2, 3, 3])), rng.sample(range(1, 10), 3))))


def generate_wide(rng):
    return dict(stock=dict(zip(rng.sample(OTHER_WORDS, rng.randint(2, 7)), rng.sample(range(1, 100), 7))))
