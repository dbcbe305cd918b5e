SUMMARY = "Lists the numbers in the text."
RULES = {
    "NEGATE": "Each one is negated.",
    "SKIP_LAST": "The last number is left out.",
    "SORT": "The numbers are sorted.",
    "ZERO": "A 0 is put in front.",
    "TOTAL": "It returns the sum.",
}


def number_code(text):
    numbers = [-int(part) if NEGATE else int(part) for part in text.split()]
    if SKIP_LAST:
        numbers = numbers[:-1]
    if SORT:
        numbers = sorted(numbers)
    if ZERO:
        numbers = [0] + numbers
    return sum(numbers) if TOTAL else numbers


INPUTS = "`text` is 3 or more positive whole numbers with single spaces."


def generate(rng):
    return dict(text=" ".join(str(n) for n in rng.sample(range(1, 10), rng.choice([3, 3, 4]))))


def generate_wide(rng):
    return dict(text=" ".join(str(n) for n in rng.sample(range(1, 100), rng.randint(3, 8))))
