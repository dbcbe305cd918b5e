SUMMARY = "Counts the words."
RULES = {
    "NEGATE": "The sign is flipped.",
    "TENFOLD": "It is multiplied by 10.",
    "TEXT": "The number becomes a text.",
    "WITH_TEXT": "It is paired with the text.",
    "LIST": "It is returned in a list.",
}


def count_code(text):
    count = len(text.split())
    if NEGATE:
        count = -count
    if TENFOLD:
        count = count * 10
    if TEXT:
        count = str(count)
    if WITH_TEXT:
        count = (text, count)
    return [count] if LIST else count


INPUTS = "`text` is a text of 2 or more lower-case words with single spaces."
WORDS = "gift toy glad dog rat farm fast long king lake map city zone star day salt song bird".split()
OTHER_WORDS = "saddle tomato engine pencil biscuit cabbage rabbit marble umbrella walnut helmet insect".split()


def generate(rng):
    return dict(text=" ".join(rng.sample(WORDS, rng.choice([2, 2, 3]))))


def generate_wide(rng):
    return dict(text=" ".join(rng.sample(OTHER_WORDS, rng.randint(2, 6))))
