SUMMARY = "Lists the numbers of all rows."
RULES = {
    "TENFOLD": "Each one is multiplied by 10.",
    "SKIP_FIRST": "The first number is left out.",
    "SORT": "The numbers are sorted.",
    "ZERO": "A 0 is put in front.",
    "TOTAL": "It returns the sum.",
}


def row_code(rows):
    numbers = [n * 10 if TENFOLD else n for row in rows for n in row]
    if SKIP_FIRST:
        numbers = numbers[1:]
    if SORT:
        numbers = sorted(numbers)
    if ZERO:
        numbers = [0] + numbers
    return sum(numbers) if TOTAL else numbers


INPUTS = "`rows` is a list of 2 or more lists, each of 2 or more positive whole numbers."


def generate(rng):
    return dict(rows=[rng.sample(range(1, 10), rng.choice([2, 2, 2, 3])) for _ in range(rng.choice([2, 2, 3]))])


def generate_wide(rng):
    return dict(rows=[rng.sample(range(1, 100), rng.randint(2, 4)) for _ in range(rng.randint(2, 5))])
