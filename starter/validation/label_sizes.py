# A model wrote this function with switches, from examples/formatting.py:1#4.
SUMMARY = (
    "Labels file `sizes`, handling them one by one; 'before', 'earlier' and 'first' refer to the order of "
    'handling. `units` names the units from the smallest, which is worth 1. Each further unit is worth `base` '
    "times the one before. A size's natural unit is the largest that it reaches, or else the smallest. A size "
    'is shown in its natural unit unless a rule changes the unit. Its number is the size divided by the '
    "unit's worth, rounded to a whole number. A label is normally the number followed by the unit's name. "
    'Returns the labels in the order of `sizes`.'
)
RULES = {
    'STICKY': (
        "If a size's natural unit is exactly 1 above the unit finally used for the size before, the size "
        'moves 1 unit down. This comes before any other change of unit.'
    ),
    'SMALL_DOWN': (
        'A size whose number in its current unit would be 1 moves 1 unit down, if it can, unless the size is '
        "exactly that unit's worth."
    ),
    'DISTINGUISH': (
        'As the last change of unit, a size moves 1 unit down, once and if it can, when its number and unit '
        'equal those finally used for an earlier, different size.'
    ),
    'APPROX': (
        "A label gets '~' in front of its number if the size is not an exact multiple of its unit's worth."
    ),
    'DITTO': (
        "If a size's number and unit equal those finally used for the size directly before, '=' is written in "
        'place of the number, the unit and any mark in front of them. This holds even if the size before was '
        "itself written as '='."
    ),
    'RECORD': (
        "The label of a size, other than the first, that is larger than all earlier sizes gets '!' at the "
        'very end.'
    ),
}
CHOICES = {
    'ROUND_NEAREST': 'On: Numbers are rounded to the nearest, halves up. Off: Numbers are rounded down.',
    'AT_EQUAL': (
        "On: A size equal to a unit's worth reaches the unit. Off: A size must be above a unit's worth to "
        'reach the unit.'
    ),
    'SPACE': 'On: A space stands between number and unit. Off: Nothing stands between number and unit.',
    'BACKWARDS': (
        'On: Sizes are handled from the last in `sizes` to the first. Off: Sizes are handled from the first '
        'in `sizes` to the last.'
    ),
}

def label_sizes(sizes: list[int], units: list[str], base: int) -> list[str]:
    labels = []
    if STICKY or DISTINGUISH or DITTO or RECORD:
        shown = []
    for size in (sizes[::-1] if BACKWARDS else sizes):
        worths = [base ** power for power in range(len(units))]
        numbers = [(size + worth // 2) // worth if ROUND_NEAREST else size // worth for worth in worths]
        unit = max((i for i, worth in enumerate(worths) if (size >= worth if AT_EQUAL else size > worth)), default=0)
        if STICKY:
            if shown and shown[-1][2] == unit - 1:
                unit -= 1
        if SMALL_DOWN:
            if unit and numbers[unit] == 1 and size != worths[unit]:
                unit -= 1
        if DISTINGUISH:
            if unit and any(entry[0] != size and entry[1:] == (numbers[unit], unit) for entry in shown):
                unit -= 1
        label = f"{numbers[unit]} {units[unit]}" if SPACE else f"{numbers[unit]}{units[unit]}"
        if APPROX:
            if size % worths[unit]:
                label = "~" + label
        if DITTO:
            if shown and shown[-1][1:] == (numbers[unit], unit):
                label = "="
        if RECORD:
            if shown and size > max(shown)[0]:
                label += "!"
        if STICKY or DISTINGUISH or DITTO or RECORD:
            shown.append((size, numbers[unit], unit))
        labels.append(label)
    return labels[::-1] if BACKWARDS else labels


# The generator of its calls.
INPUTS = (
    '`sizes` is a non-empty list of whole numbers of at least 0, `units` is a non-empty list of distinct '
    'names made of letters in any case, and `base` is a whole number of at least 2.'
)


def generate(rng, size):
    base = rng.choice([8, 10, 10])
    sizes = []
    for _ in range(size):
        worth = base ** rng.choice([0, 1, 1, 2, 2, 2])
        if sizes and rng.random() < 0.25:
            sizes.append(sizes[-1] + rng.choice([0, 0, 1]))
        else:
            sizes.append(worth * rng.choice([1, 1, 2, 3]) + rng.choice([0, 0, worth // 4, worth // 2]))
    return {"sizes": sizes, "units": ["B", "K", "M"], "base": base}


def generate_wide(rng, size):
    scales = [
        "B kB MB GB TB PB", "B KiB MiB GiB TiB", "bytes kilobytes megabytes gigabytes", "bit kbit Mbit Gbit Tbit",
        "words sectors blocks pages extents", "o Ko Mo Go To",
    ]
    units = rng.choice(scales).split()[:rng.choice([1, 2, 3, 4, 4, 5, 6])]
    base = rng.choice([2, 3, 4, 7, 16, 60, 100, 512, 1000, 1000, 1024, 1024])
    sizes = []
    for _ in range(size):
        worth = base ** rng.choice([rng.randrange(len(units)), len(units) - 1])
        count = rng.choice([1, 1, 2, 3, rng.randint(1, base + 2)])
        value = worth * count + rng.choice([0, 0, worth // 2, rng.randrange(worth)])
        if sizes and rng.random() < 0.25:
            value = sizes[-1] + rng.choice([0, 1, sizes[-1] // 50])
        sizes.append(rng.choice([value] * 18 + [0, worth - 1]))
    return {"sizes": sizes, "units": units, "base": base}
