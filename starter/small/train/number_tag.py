SUMMARY = "Joins the numbers by hyphens."
RULES = {
    "SKIP_FIRST": "The first number is left out.",
    "REVERSE": "The order is reversed.",
    "COLONS": "Colons replace the hyphens.",
    "HASH": "A '#' is put in front.",
    "BRACKETS": "It is put in brackets.",
}


def number_tag(numbers):
    if SKIP_FIRST:
        numbers = numbers[1:]
    if REVERSE:
        numbers = numbers[::-1]
    text = (":" if COLONS else "-").join(str(n) for n in numbers)
    if HASH:
        text = "#" + text
    return "[" + text + "]" if BRACKETS else text


INPUTS = "`numbers` is a list of 3 or more positive whole numbers."


def generate(rng):
    return dict(numbers=rng.sample(range(1, 10), rng.choice([3, 3, 4])))


def generate_wide(rng):
    return dict(numbers=rng.choices(rng.sample(range(1, 100), 9), k=rng.randint(3, 9)))
