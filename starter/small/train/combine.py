SUMMARY = "Adds the item at the end of the list."
RULES = {
    "FRONT": "The item is added in front instead.",
    "TEXTS": "The items become texts.",
    "TWICE": "The list comes twice.",
    "ZERO": "A 0 is put in front.",
    "TUPLE": "It returns a tuple.",
}


def combine(items, item):
    result = [item] + items if FRONT else items + [item]
    if TEXTS:
        result = [str(n) for n in result]
    if TWICE:
        result = result * 2
    if ZERO:
        result = [0] + result
    return tuple(result) if TUPLE else result


INPUTS = "`items` is a list of 2 or more positive whole numbers, and `item` is a positive whole number."


def generate(rng):
    return dict(items=rng.sample(range(1, 10), rng.choice([2, 2, 3])), item=rng.randint(2, 9))


def generate_wide(rng):
    return dict(items=rng.sample(range(1, 100), rng.randint(2, 6)), item=rng.randint(2, 60))
