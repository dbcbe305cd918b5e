# A model wrote this function with switches, from examples/subjects.txt:109.
SUMMARY = (
    'Labels the `items` (material, weight) on a belt with bale numbers, handling them one by one. Each '
    'material has at most one open bale. Normally an item joins that bale if it fits, judged by '
    '`capacity`. Otherwise the item, however heavy, normally starts a new open bale, which closes the '
    "material's old one. Bales are numbered from 1 in order of starting. Returns (material, given weight, "
    "label) in the order handled, where the label is the number of the item's bale unless a rule makes it "
    '0.'
)
RULES = {
    'OVERSIZE': (
        'An item whose given weight is above `capacity` is labelled 0, goes into no bale and has no other '
        'effect.'
    ),
    'COMPRESS': (
        'An item counts 1 lighter, but at least 1, if it has the same material as the latest item that went '
        'into a bale before it.'
    ),
    'TWO_PRESSES': (
        'When starting a bale leaves more than 2 bales open, the open bale that was started first is closed. '
        'This happens even if another rule closes the new bale at once.'
    ),
    'SEAL': (
        'A bale is closed as soon as it takes an item that weighs more than half of `capacity`. If another '
        'rule changes what the item counts for, the changed weight is used.'
    ),
    'STRETCH': (
        "Once per material, an item that is exactly 1 too heavy to fit its material's open bale joins it "
        'anyway.'
    ),
    'LONE': (
        'At the end, an item that is alone in a bale that is still open is labelled 0. This changes no other '
        "item's label."
    ),
}
CHOICES = {
    'EXACT': (
        "On: An item fits a bale if the bale's weight with it would be at most `capacity`. Off: An item fits "
        "a bale only if the bale's weight with it would stay below `capacity`."
    ),
    'PER_MATERIAL': (
        "On: In the result, each material's bales are numbered on their own, from 1 in order of starting. "
        'Off: In the result, the bales of all materials share one numbering.'
    ),
    'FROM_END': 'On: The belt is handled from last to first. Off: The belt is handled from first to last.',
    'IGNORE_CASE': (
        'On: Materials are put in lower case before anything else, in the result too. Off: Materials keep '
        'their case, and materials that differ in case are different.'
    ),
}

def label_belt_bales(items: list[tuple[str, int]], capacity: int) -> list[tuple[str, int, int]]:
    open_bales = {}
    loads = []
    labels = []
    if COMPRESS:
        previous = None
    if STRETCH:
        stretched = set()
    for material, weight in (reversed(items) if FROM_END else items):
        if IGNORE_CASE:
            material = material.lower()
        if OVERSIZE:
            if weight > capacity:
                labels.append((material, weight, 0))
                continue
        counted = weight
        if COMPRESS:
            if material == previous:
                counted = max(1, weight - 1)
            previous = material
        limit = capacity if EXACT else capacity - 1
        if STRETCH:
            if material in open_bales and material not in stretched and loads[open_bales[material] - 1] + counted == limit + 1:
                stretched.add(material)
                limit += 1
        if material not in open_bales or loads[open_bales[material] - 1] + counted > limit:
            loads.append(0)
            open_bales[material] = len(loads)
            if TWO_PRESSES:
                if len(open_bales) > 2:
                    del open_bales[min(open_bales, key=open_bales.get)]
        loads[open_bales[material] - 1] += counted
        labels.append((material, weight, open_bales[material]))
        if SEAL:
            if 2 * counted > capacity:
                del open_bales[material]
    if LONE:
        numbers = [bale for _, _, bale in labels]
        labels = [(material, weight, 0 if open_bales.get(material) == bale and numbers.count(bale) == 1 else bale) for material, weight, bale in labels]
    if PER_MATERIAL:
        labels = [(material, weight, len({number for other, _, number in labels if other == material and 0 < number <= bale})) for material, weight, bale in labels]
    return labels


# The generator of its calls.
INPUTS = (
    '`items` is a non-empty list of pairs of a material, a word of letters in any case that may repeat, '
    'and a whole weight of at least 1 that may exceed `capacity`, and `capacity` is a whole number of at '
    'least 1.'
)


def generate(rng, size):
    materials = rng.sample(["pet", "tin", "card", "foil"], 3)
    capacity = rng.randint(5, 7)
    pool = materials * 2 + materials[:1] * 3 + [materials[0].upper()]
    items = [(rng.choice(pool), rng.choice([1, 1, 2, 2, 2, 3, 3, 4, capacity + 1])) for _ in range(size)]
    return dict(items=items, capacity=capacity)


def generate_wide(rng, size):
    pool = ["paper", "glass", "steel", "aluminium", "cardboard", "textiles", "film", "copper", "polystyrene", "wood"]
    materials = rng.sample(pool, rng.randint(1, 6))
    capacity = rng.choice([1, 2, 3, 4, 8, 9, 10, 12, 15, 20, 25, 40, 60, 150, 400])
    part = rng.randint(1, max(1, capacity // 2))
    weights = [part, part, capacity - part, capacity - part + 1, capacity - 2 * part, capacity // 2, capacity]
    items = []
    for _ in range(size):
        material = rng.choice(materials + materials[:1] * 2)
        small = [rng.randint(1, 1 + capacity // 3)] * 4
        weight = rng.choice(weights + small + [capacity + rng.randint(1, 1 + capacity // 4)])
        items.append((rng.choice([material] * 14 + [material.title(), material.upper()]), max(1, weight)))
    return dict(items=items, capacity=capacity)
