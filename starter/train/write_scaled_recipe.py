# A model wrote this function with switches, from examples/subjects.txt:45.
SUMMARY = (
    'Scales a `recipe` of (ingredient, amount, unit) from `serves` people to `guests` people and returns '
    'it as one compact text. Entries with the same ingredient and unit are joined into one by adding '
    'their amounts. Amounts are normally multiplied by `guests` / `serves` and rounded to whole numbers. '
    "Each resulting entry is normally written as its amount, its unit, ':' and its ingredient, as in "
    "'2tsp:salt'. Entries are normally in the order of the recipe and separated by single spaces."
)
RULES = {
    'FOLD': 'Ingredients are put in lower case before anything else.',
    'AT_LEAST_ONE': (
        'After joining, an entry whose scaled and rounded amount is below 2 gets its unscaled total as its '
        'amount, if that total is at most 2.'
    ),
    'DITTO_UNIT': (
        "An entry's unit is left out if the entry directly before it has the same unit, written or not."
    ),
    'SHARE': (
        'An entry with the same final amount and unit as the entry directly before it is attached to that '
        "entry. It is written as '+' and what would follow its ':', with no space, amount, unit or ':'."
    ),
    'COUNT': (
        "An entry joined from several gets '*' and their number at its very end, however the rest of it is "
        'written.'
    ),
    'BACK_REFERENCE': (
        "An ingredient that has already been written with another unit is written as '@' and the position of "
        'its first entry. Positions count all entries of the result from 1, whether or not a space separates '
        'them.'
    ),
}
CHOICES = {
    'ROUND_UP': (
        'On: Scaled amounts are rounded up. Off: Scaled amounts are rounded to the nearest whole number, '
        'halves up.'
    ),
    'JOIN_FIRST': (
        'On: The amounts of joined entries are added first, and the sum is scaled and rounded. Off: The '
        'amounts of joined entries are each scaled and rounded first, and the results are added.'
    ),
    'BY_NAME': (
        'On: Entries are written sorted by ingredient, with capitals before lower-case letters. Ties keep '
        'their order. Off: Entries are not sorted by ingredient.'
    ),
    'LAST_PLACE': (
        'On: Before any sorting, a joined entry stands at the place of its last part. Off: Before any '
        'sorting, a joined entry stands at the place of its first part.'
    ),
}

def write_scaled_recipe(recipe: list[tuple[str, int, str]], serves: int, guests: int) -> str:
    joined = {}
    for name, amount, unit in recipe:
        if FOLD:
            name = name.lower()
        joined[name, unit] = (joined.pop((name, unit), []) if LAST_PLACE else joined.get((name, unit), [])) + [amount]
    keys = sorted(joined, key=lambda key: key[0]) if BY_NAME else list(joined)
    offset = serves - 1 if ROUND_UP else serves // 2
    entries = []
    if DITTO_UNIT:
        last_unit = None
    if SHARE:
        previous = None
    if BACK_REFERENCE:
        names = []
    for name, unit in keys:
        parts = joined[name, unit]
        amount = (sum(parts) * guests + offset) // serves if JOIN_FIRST else sum((part * guests + offset) // serves for part in parts)
        if AT_LEAST_ONE:
            if amount < 2 and sum(parts) <= 2:
                amount = sum(parts)
        label = name
        if BACK_REFERENCE:
            if name in names:
                label = f"@{names.index(name) + 1}"
            names.append(name)
        if COUNT:
            if len(parts) > 1:
                label += f"*{len(parts)}"
        if SHARE:
            if previous == (amount, unit):
                entries[-1] += "+" + label
                continue
            previous = (amount, unit)
        measure = f"{amount}{unit}"
        if DITTO_UNIT:
            if unit == last_unit:
                measure = str(amount)
            last_unit = unit
        entries.append(f"{measure}:{label}")
    return " ".join(entries)


# The generator of its calls.
INPUTS = (
    '`recipe` is a non-empty list of triples of a word made of letters in any case, a whole number of at '
    'least 1 and a lower-case word, where any of them may repeat, and `serves` and `guests` are whole '
    'numbers of at least 1.'
)


def generate(rng, size):
    names = rng.sample(["salt", "oil", "rice", "milk", "oats"], min(5, 2 + size // 5))
    units = rng.sample(["tsp", "cup", "oz"], 2)
    recipe = []
    for _ in range(size):
        name = rng.choice(names)
        name = name.title() if rng.random() < 0.12 else name
        recipe.append((name, rng.choice([1, 2, 2, 2, 4, 5]), rng.choice(units + units[:1])))
    serves, guests = rng.choice([(3, 1), (4, 1), (4, 2), (3, 2), (3, 4), (4, 5), (5, 2)])
    return dict(recipe=recipe, serves=serves, guests=guests)


def generate_wide(rng, size):
    words = "flour sugar butter cinnamon honey yeast cocoa almonds water cream raisins tea breadcrumbs ginger".split()
    names = rng.sample(words, rng.randint(2, 3 + size // 3))
    usual = {"g": [15, 50, 125, 250, 500], "ml": [10, 75, 100, 330], "tbsp": [1, 2, 3, 6], "pinch": [1, 2, 3],
             "kg": [1, 2], "lb": [1, 2, 3], "scoop": [1, 2, 7], "packet": [1, 2, 4], "dl": [1, 2, 8, 12]}
    units = rng.sample(list(usual), rng.randint(1, 4))
    amounts = {unit: rng.sample(usual[unit], 2) for unit in units}
    recipe = []
    for _ in range(size):
        name, unit = rng.choice(names), rng.choice(units + units[:1])
        name = rng.choice([name] * 12 + [name.title(), name.title(), name.upper()])
        recipe.append((name, rng.choice(amounts[unit]), unit))
    serves = rng.choice([1, 2, 4, 6, 6, 8, 10, 12, 24])
    guests = rng.randint(1, rng.choice([serves, 3 * serves + 4]))
    return dict(recipe=recipe, serves=serves, guests=guests)
