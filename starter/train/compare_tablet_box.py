# A model wrote this function with switches, from examples/subjects.txt:5.
SUMMARY = (
    'Compares the `prescribed` tablets with the `packed` ones, both listed as (day, drug) with one entry '
    'per tablet. The box has the days 0 to `days` - 1, and a packed tablet outside these days is never '
    'matched. The prescribed tablets are handled one by one. Unless a rule says otherwise, each is '
    'matched with the nearest unused packed tablet of its drug whose distance in days is within the '
    'tolerance, which is `tolerance`. Returns two lists: (day, drug, packed day or None) for each '
    'prescribed tablet in the order handled, and the unused packed tablets in input order.'
)
RULES = {
    'EXACT_FIRST': (
        'Prescribed tablets whose (day, drug) occurs in `packed` are handled before all others. Within each '
        'of these two groups, the order of handling stays as it would be otherwise.'
    ),
    'WRAP': 'The days of the box form a ring, so a distance is measured the shorter way round.',
    'FOLLOW_SHIFT': (
        "A drug's offset is the packed day minus the prescribed day of its most recent match, or 0 before its "
        "first match. All distances for a prescribed tablet are measured from its day plus its drug's offset, "
        'both for the tolerance and for finding the nearest tablet.'
    ),
    'ONE_SLIP': (
        'Once a prescribed tablet has been matched with one packed on a different day, later tablets of that '
        'drug can only match on their own prescribed day. The distance must still be within the tolerance.'
    ),
    'WIDEN': (
        'After a prescribed tablet finds no match, the tolerance is `tolerance` + 1 for the next tablet '
        'handled, of any drug. This never adds up.'
    ),
    'SEAL': (
        'Once a packed tablet has been matched with one prescribed for a different day, the day on which it '
        'was packed is sealed. Tablets of any drug that are packed on a sealed day can only match tablets '
        'prescribed for that day.'
    ),
}
CHOICES = {
    'INCLUSIVE': (
        'On: A distance is within the tolerance if it is at most the tolerance. Off: A distance is within the '
        'tolerance only if it is below the tolerance.'
    ),
    'EARLY_TIES': (
        'On: Of packed tablets at equal distance, the one with the lower day is taken. Off: Of packed tablets '
        'at equal distance, the one with the higher day is taken.'
    ),
    'BY_DAY': (
        'On: Before any rule reorders them, the prescribed tablets are sorted by day, in input order on ties. '
        'Off: Unless a rule reorders them, the prescribed tablets are handled in input order.'
    ),
    'LAST_COPY': (
        'On: Of identical packed tablets the last listed is used first. Off: Of identical packed tablets the '
        'first listed is used first.'
    ),
}

from typing import Optional


def compare_tablet_box(prescribed: list[tuple[int, str]], packed: list[tuple[int, str]], days: int, tolerance: int) -> tuple[list[tuple[int, str, Optional[int]]], list[tuple[int, str]]]:
    unused = packed[::-1] if LAST_COPY else list(packed)
    report = []
    if BY_DAY:
        prescribed = sorted(prescribed, key=lambda tablet: tablet[0])
    if EXACT_FIRST:
        prescribed = sorted(prescribed, key=lambda tablet: tablet not in packed)
    if FOLLOW_SHIFT:
        offsets = {}
    for day, drug in prescribed:
        centre = day + offsets.get(drug, 0) if FOLLOW_SHIFT else day
        distances = {slot: abs(slot - centre) for slot, name in unused if name == drug and 0 <= slot < days}
        if WRAP:
            distances = {slot: min(gap % days, -gap % days) for slot, gap in distances.items()}
        limit = tolerance
        if WIDEN:
            if report and report[-1][2] is None:
                limit += 1
        options = [slot for slot, gap in distances.items() if (gap <= limit if INCLUSIVE else gap < limit)]
        if ONE_SLIP:
            if any(name == drug and slot not in (None, due) for due, name, slot in report):
                options = [slot for slot in options if slot == day]
        if SEAL:
            sealed = {slot for due, _, slot in report if slot != due}
            options = [slot for slot in options if slot == day or slot not in sealed]
        match = min(options, key=lambda slot: (distances[slot], slot if EARLY_TIES else -slot), default=None)
        if match is not None:
            unused.remove((match, drug))
            if FOLLOW_SHIFT:
                offsets[drug] = match - day
        report.append((day, drug, match))
    return report, unused[::-1] if LAST_COPY else unused


# The generator of its calls.
INPUTS = (
    '`prescribed` (non-empty) and `packed` (possibly empty) are unsorted lists of pairs of a day and a '
    'lower-case word, repeats allowed; days are whole numbers of at least 0, and those in `prescribed` '
    'are below `days`; `days` is a whole number of at least 1, and `tolerance` one of at least 0.'
)


def generate(rng, size):
    days = rng.choice([5, 7, 7])
    drugs = rng.sample(["iron", "zinc", "statin", "aspirin"], rng.randint(2, 3))
    prescribed = [(rng.randrange(days), rng.choice(drugs)) for _ in range(size)]
    sources = rng.sample(prescribed, min(size, 7))
    packed = [((day + rng.choice([0, 0, 1, -1, 2, -2])) % days, drug) for day, drug in sources]
    packed += [rng.choice(packed), (rng.randrange(days), rng.choice(drugs))]
    rng.shuffle(packed)
    return dict(prescribed=prescribed, packed=packed, days=days, tolerance=rng.choice([1, 2, 2]))


def generate_wide(rng, size):
    days = rng.choice([1, 3, 4, 7, 10, 10, 14, 14, 21, 28, 31])
    tolerance = rng.randint(0, 2 + days // 4)
    pool = ["metformin", "warfarin", "calcium", "ibuprofen", "folate", "digoxin", "paracetamol", "biotin", "ramipril"]
    drugs = rng.sample(pool, rng.randint(1, 5))
    prescribed = [(rng.randrange(days), rng.choice(drugs)) for _ in range(size)]
    packed = []
    for day, drug in prescribed:
        for _ in range(rng.choice([0, 1, 1, 1, 1, 2])):
            slip = rng.choice([0, 0, 1, rng.randint(0, tolerance), tolerance, tolerance + 1]) * rng.choice([1, -1])
            packed.append((days + rng.randint(0, 1) if rng.random() < 0.05 else (day + slip) % days, drug))
    packed += rng.sample(packed, min(len(packed), rng.randint(0, 2)))
    rng.shuffle(packed)
    return dict(prescribed=prescribed, packed=packed, days=days, tolerance=tolerance)
