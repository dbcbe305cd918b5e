# A model wrote this function with switches, from examples/subjects.txt:190.
SUMMARY = (
    'Plans `crops` (name, earliest season, length) one by one on `fields` fields, counted from 0, over '
    'the seasons 0 to `seasons` - 1. Crops with the same name are the same crop. On each field a crop '
    'would start at the first season, not before its earliest, at which its whole length lies within the '
    'plan, is free and is allowed by all rules. It normally goes to the field with the earliest start. A '
    'crop with no positive length is left out, and so normally is one that fits nowhere. Returns (name, '
    'field, start, season after its end) for each planted crop.'
)
RULES = {
    'BREAK': 'On one field, at least 2 seasons must lie between two plantings of the same crop.',
    'FALLOW': (
        'A planting of more than 2 seasons, as actually planted, keeps the season after it on its field '
        'unavailable to crops handled later. That season need not be free or within the plan, and does '
        'not count as planted.'
    ),
    'MAX_WAIT': 'A crop cannot start more than 2 seasons after its given earliest season.',
    'SHORTEN': (
        'A crop of more than 1 season that fits nowhere is at once tried once more, 1 season shorter and '
        'under the same conditions. If it is planted, it counts everywhere with the shorter length.'
    ),
    'STAGGER': 'A crop cannot start in a season in which the same crop already starts on any field.',
    'NEW_GROUND': (
        'Of the fields where a crop fits, those that do not hold that crop yet are preferred, whatever the '
        'start.'
    ),
}
CHOICES = {
    'BUSY_TIES': (
        'On: Of fields with equal starts, the one with more planted seasons gets the crop. Off: Of fields '
        'with equal starts, the one with fewer planted seasons gets the crop.'
    ),
    'LOW_FIELD': (
        'On: The last tie-break between fields favours the lowest number. Off: The last tie-break between '
        'fields favours the highest number.'
    ),
    'LONG_FIRST': (
        'On: Crops are handled from longest to shortest, in input order on ties. Off: Crops are handled in '
        'input order.'
    ),
    'BY_FIELD': (
        'On: The result is sorted by field, then by start. Off: The result is in the order in which the '
        'crops were handled.'
    ),
}

def plan_crop_rotation(crops: list[tuple[str, int, int]], fields: int, seasons: int) -> list[tuple[str, int, int, int]]:
    plan = []
    for name, earliest, wanted in (sorted(crops, key=lambda crop: -crop[2]) if LONG_FIRST else crops):
        if wanted <= 0:
            continue
        length = wanted
        while True:
            starts = {}
            for field in range(fields):
                planted = [(crop, low, high) for crop, where, low, high in plan if where == field]
                free = [s for s in range(max(0, earliest), seasons - length + 1) if all(s >= high or s + length <= low for _, low, high in planted)]
                if BREAK:
                    free = [s for s in free if all(s >= high + 2 or s + length + 2 <= low for crop, low, high in planted if crop == name)]
                if FALLOW:
                    free = [s for s in free if not any(high - low > 2 and s <= high < s + length for _, low, high in planted)]
                if MAX_WAIT:
                    free = [s for s in free if s <= earliest + 2]
                if STAGGER:
                    free = [s for s in free if not any(crop == name and low == s for crop, _, low, _ in plan)]
                if free:
                    starts[field] = free[0]
            if SHORTEN:
                if not starts and length == wanted > 1:
                    length -= 1
                    continue
            break
        if not starts:
            continue
        options = list(starts)
        if NEW_GROUND:
            options = [field for field in options if all(entry[:2] != (name, field) for entry in plan)] or options
        used = {field: sum(high - low for _, where, low, high in plan if where == field) for field in options}
        chosen = min(options, key=lambda field: (starts[field], -used[field] if BUSY_TIES else used[field], field if LOW_FIELD else -field))
        plan.append((name, chosen, starts[chosen], starts[chosen] + length))
    return sorted(plan, key=lambda entry: entry[1:3]) if BY_FIELD else plan


# The generator of its calls.
INPUTS = (
    '`crops` is a non-empty list of (name, earliest, length), where names are lower-case words that may '
    'repeat and both numbers are whole, at least 0 and possibly beyond `seasons`; `fields` and `seasons` '
    'are whole numbers of at least 1.'
)


def generate(rng, size):
    names = rng.sample(["wheat", "beans", "oats", "kale", "flax"], rng.randint(2, 3))
    seasons = rng.randint(5, 7) + size // 2
    crops = []
    for _ in range(size):
        name, earliest = rng.choice(names), rng.choice([0, 0, 1, rng.randrange(seasons), rng.randrange(seasons)])
        crops.append((name, earliest, rng.choice([1, 2, 2, 3, 3])))
    return dict(crops=crops, fields=rng.choice([2, 2, 3]), seasons=seasons)


def generate_wide(rng, size):
    kinds = ["barley", "potatoes", "clover", "maize", "rye", "sunflowers", "peas", "alfalfa", "turnips", "lentils"]
    names = rng.sample(kinds, rng.randint(1, 5))
    fields, longest = rng.choice([1, 1, 2, 3, 4, 4, 5, 6, 8]), rng.choice([2, 3, 4, 5, 6, 9])
    seasons = rng.randint(1, longest + 2) + size * longest // (2 * fields)
    crops = []
    for _ in range(size):
        earliest = rng.choice([0, 0, 1, rng.randrange(seasons), rng.randrange(seasons + 2)])
        crops.append((rng.choice(names), earliest, 0 if rng.random() < 0.04 else rng.randint(1, longest)))
    return dict(crops=crops, fields=fields, seasons=seasons)
