SUMMARY = "Writes each entry as key=value, joined by '&'."
RULES = {
    "SKIP_LAST": "The last entry is left out.",
    "SEMICOLONS": "They are joined by ';' instead.",
    "UPPER": "It is in upper case.",
    "QUESTION": "A '?' is put in front.",
    "BRACKETS": "It is put in brackets.",
}


def option_tag(options):
    parts = [f"{key}={value}" for key, value in options.items()]
    if SKIP_LAST:
        parts = parts[:-1]
    text = (";" if SEMICOLONS else "&").join(parts)
    if UPPER:
        text = text.upper()
    if QUESTION:
        text = "?" + text
    return "[" + text + "]" if BRACKETS else text


INPUTS = "`options` is a dict from 2 or more lower-case words to different positive whole numbers."
WORDS = "dog gold box wood door dark pen gas page zone song gift year wolf car mud snow oil".split()
OTHER_WORDS = "napkin spider elbow pillow violin tomato oyster pencil needle walnut mirror insect".split()


def generate(rng):
    return dict(options=dict(zip(rng.sample(WORDS, rng.choice([2, 3, 3])), rng.sample(range(1, 10), 3))))


def generate_wide(rng):
    return dict(options=dict(zip(rng.sample(OTHER_WORDS, rng.randint(2, 7)), rng.sample(range(1, 100), 7))))
