# A model wrote this function with switches, from examples/formatting.py:1#4.
SUMMARY = (
    'Labels file sizes (whole numbers, at least 0) in order. units (at least one) names the units from '
    'the smallest, which is worth 1; each further one is worth base (at least 2) times the one before. '
    "A size's natural unit is the largest that it reaches, or else the smallest. It is shown in the "
    "chosen unit, by default the natural one, as a whole number followed by the unit's name. Returns "
    'the labels.'
)
RULES = {
    'STICKY': (
        'A size whose natural unit is exactly 1 above the unit finally used for the size before takes that '
        'unit instead; this comes first.'
    ),
    'SMALL_DOWN': (
        'A size that would be shown as 1 in a unit other than the smallest, without being exactly that, '
        'moves 1 unit down; this comes after any taking over of a unit.'
    ),
    'DISTINGUISH': (
        'As the last change of unit, a size moves 1 unit down, once and if it can, when its number and unit '
        'equal those finally used for an earlier, different size.'
    ),
    'APPROX': 'A label gets \'~\' in front if it is not exact, unless it is written as \'=\'.',
    'DITTO': (
        'A label whose number and unit equal those finally used for the size handled directly before, even '
        "if that was itself written as '=', is written as '='."
    ),
    'RECORD': (
        "The label of a size, other than the first, that is larger than all earlier sizes gets '!' at the "
        'very end.'
    ),
}
CHOICES = {
    'ROUND_NEAREST': 'On: Numbers are rounded to the nearest, halves up. Off: Numbers are rounded down.',
    'AT_EQUAL': (
        "On: A size equal to a unit's worth reaches it. Off: A size must be above a unit's worth to reach "
        'it.'
    ),
    'SPACE': 'On: A space stands between number and unit. Off: Number and unit stand together.',
    'BACKWARDS': (
        "On: Sizes are handled from last to first, which is what 'before', 'earlier' and 'first' then refer "
        'to, but are returned in their own order. Off: Sizes are handled from first to last.'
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
