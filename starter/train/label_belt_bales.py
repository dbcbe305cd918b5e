# A model wrote this function with switches, from examples/subjects.txt:109.
SUMMARY = (
    'Labels the items (material, weight) on a belt with bale numbers, handling them one by one. Each '
    'material has at most one open bale; an item joins it if it fits the capacity, and otherwise starts '
    'a new open bale, however heavy it is, which closes the old one. Bales are numbered from 1 in order '
    'of starting. Returns (material, given weight, bale number) in the order handled, with 0 for a '
    'rejected item.'
)
RULES = {
    'OVERSIZE': 'An item whose given weight is above capacity is rejected and has no other effect.',
    'COMPRESS': (
        'An item of the same material as the previous item that was not rejected counts 1 lighter, but at '
        'least 1.'
    ),
    'TWO_PRESSES': (
        'When starting a bale leaves more than 2 bales open, the open bale with the lowest number is '
        'closed, even if the new bale is then closed at once.'
    ),
    'SEAL': 'A bale is closed as soon as it takes an item that counts for more than half the capacity.',
    'STRETCH': 'Once per material, an item that is exactly 1 too heavy to fit the open bale joins it anyway.',
    'LONE': (
        'At the end, an item that is alone in a bale that is still open is labelled 0; this by itself '
        "changes no other bale's number."
    ),
}
CHOICES = {
    'EXACT': (
        "On: An item fits if the bale's weight would be at most capacity. Off: An item fits only if the "
        "bale's weight would stay below capacity."
    ),
    'PER_MATERIAL': (
        'On: In the result, bales are renumbered from 1 within each material, in order of starting. Off: In '
        'the result, bales keep their numbers across all materials.'
    ),
    'FROM_END': 'On: The belt is handled from last to first. Off: The belt is handled from first to last.',
    'IGNORE_CASE': (
        'On: Materials are lowercased before anything else, also in the result. Off: Materials that differ '
        'in case are different.'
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
def generate(rng, size):
    materials = rng.sample(["pet", "tin", "card", "foil"], 3)
    capacity = rng.randint(5, 7)
    pool = materials * 2 + materials[:1] * 3 + [materials[0].upper()]
    items = [(rng.choice(pool), rng.choice([1, 1, 2, 2, 2, 3, 3, 4, capacity + 1])) for _ in range(size)]
    return dict(items=items, capacity=capacity)
