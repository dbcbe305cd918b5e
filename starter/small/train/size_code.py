SUMMARY = "Lists the absolute values."
RULES = {
    "TENFOLD": "Each one is multiplied by 10.",
    "SKIP_LAST": "The last number is left out.",
    "REVERSE": "The order is reversed.",
    "ZERO": "A 0 is put in front.",
    "TOTAL": "It returns the sum.",
}


def size_code(numbers):
    result = [abs(n) * 10 if TENFOLD else abs(n) for n in numbers]
    if SKIP_LAST:
        result = result[:-1]
    if REVERSE:
        result = result[::-1]
    if ZERO:
        result = [0] + result
    return sum(result) if TOTAL else result


INPUTS = "`numbers` is a list of 3 or more whole numbers other than 0."


def generate(rng):
    return dict(numbers=[rng.randint(1, 9) * rng.choice([1, 1, -1]) for _ in range(rng.choice([3, 4, 4]))])


def generate_wide(rng):
    return dict(numbers=[rng.randint(1, 99) * rng.choice([1, -1]) for _ in range(rng.randint(3, 9))])
