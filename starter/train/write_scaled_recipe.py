# A model wrote this function with switches, from examples/subjects.txt:45.
SUMMARY = (
    'Scales a recipe of (ingredient, amount, unit) from serves to guests and writes it as one compact '
    'text. Entries with the same ingredient and unit are joined by adding their amounts, and amounts '
    'are multiplied by guests / serves and rounded to whole numbers. Each joined entry is written as '
    "amount and unit, then ':' and the ingredient, and the entries are separated by single spaces."
)
RULES = {
    'FOLD': 'Ingredient names are lowercased before anything else.',
    'AT_LEAST_ONE': (
        'A joined entry whose scaled and rounded amount is below 2 gets its unscaled total instead if that '
        'is at most 2.'
    ),
    'DITTO_UNIT': 'The unit is left out when the entry written directly before has the same unit.',
    'SHARE': (
        'An entry with the same final amount and unit as the entry written directly before is attached to '
        "it as '+' and its ingredient, with no amount, unit or space."
    ),
    'COUNT': (
        "An entry joined from several has '*' and their number after its ingredient or the reference that "
        'stands for it, also when it is attached to another entry.'
    ),
    'BACK_REFERENCE': (
        "An ingredient that has already been written with another unit is written as '@' and the position "
        'of its first entry among all written entries, attached ones included, counted from 1.'
    ),
}
CHOICES = {
    'ROUND_UP': (
        'On: Scaled amounts are rounded up. Off: Scaled amounts are rounded to the nearest whole number, '
        'halves up.'
    ),
    'JOIN_FIRST': (
        'On: Amounts are added first and then scaled and rounded. Off: Each amount is scaled and rounded '
        'first and then they are added.'
    ),
    'BY_NAME': (
        'On: Entries are written sorted by ingredient, keeping their order on ties. Off: Entries are '
        'written in the order of the recipe.'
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
def generate(rng, size):
    names = rng.sample(["salt", "oil", "rice", "milk", "oats"], min(5, 2 + size // 5))
    units = rng.sample(["tsp", "cup", "oz"], 2)
    recipe = []
    for _ in range(size):
        name = rng.choice(names)
        recipe.append((name.title() if rng.random() < 0.12 else name, rng.choice([1, 2, 2, 2, 4, 5]), rng.choice(units + units[:1])))
    serves, guests = rng.choice([(3, 1), (4, 1), (4, 2), (3, 2), (3, 4), (4, 5), (5, 2)])
    return dict(recipe=recipe, serves=serves, guests=guests)
