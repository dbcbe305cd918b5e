SUMMARY = "Adds 1 to each value."
RULES = {
    "UPPER": "The keys of `stock` are in upper case.",
    "LISTS": "Each of its values stands in a list.",
    "SIZE": "The key 'size' gets the length of `stock`.",
    "OPEN": "The key 'open' gets True.",
    "PAIRS": "It returns a list of the pairs.",
}


def stock_view(stock):
    result = {(item.upper() if UPPER else item): ([n + 1] if LISTS else n + 1) for item, n in stock.items()}
    if SIZE:
        result["size"] = len(stock)
    if OPEN:
        result["open"] = True
    return list(result.items()) if PAIRS else result


INPUTS = "`stock` is a dict from 2 or more lower-case words to different positive whole numbers."
WORDS = "rat news red fan wind king book sand law new fast toy corn box word bank face path".split()
OTHER_WORDS = "jungle silver umbrella pepper oyster biscuit tunnel garden thimble marble pillow hammer".split()


def generate(rng):
    return dict(stock=dict(zip(rng.sample(WORDS, rng.choice([2, 3, 3])), rng.sample(range(1, 10), 3))))


def generate_wide(rng):
    return dict(stock=dict(zip(rng.sample(OTHER_WORDS, rng.randint(2, 7)), rng.sample(range(1, 100), 7))))
