# A model wrote this function with switches, from examples/subjects.txt:5.
SUMMARY = (
    'Compares the prescribed tablets (day, drug) with the packed ones, one entry per tablet, in a box '
    'whose days run from 0 to days - 1; a packed tablet outside these days is never matched. Prescribed '
    'tablets are handled one by one, and each takes the nearest unused packed tablet of its drug within '
    'the tolerance in days. Returns (day, drug, packed day or None) for each prescribed tablet in the '
    'order handled, and the unused packed tablets in input order.'
)
RULES = {
    'EXACT_FIRST': (
        'Prescribed tablets whose day and drug occur in the packed list are handled before all others, '
        'otherwise keeping their order.'
    ),
    'WRAP': 'The box is a ring, so distance is the shorter way round.',
    'FOLLOW_SHIFT': (
        'Distance, both for the tolerance and for choosing the nearest tablet, is measured from the '
        "prescribed day plus the offset (packed minus prescribed day) of that drug's latest match in "
        "handling order. The offset is 0 before the drug's first match, is replaced at each match and stays "
        'when a tablet finds no match.'
    ),
    'ONE_SLIP': (
        'Once a drug has been matched with a tablet of another day, its later tablets match only on their '
        'own prescribed day, which must still pass the usual distance test.'
    ),
    'WIDEN': (
        'After a prescribed tablet finds no match, the tolerance is 1 above the given one for the next '
        'tablet handled, of any drug; this never adds up.'
    ),
    'SEAL': (
        'Once a packed tablet has been matched to another prescribed day, all tablets packed on its day, of '
        'any drug, are usable only for tablets prescribed on that day.'
    ),
}
CHOICES = {
    'INCLUSIVE': (
        'On: A distance equal to the tolerance is within it. Off: Only a distance below the tolerance is '
        'within it.'
    ),
    'EARLY_TIES': (
        'On: At equal distance the lower packed day wins. Off: At equal distance the higher packed day '
        'wins.'
    ),
    'BY_DAY': (
        'On: The basic order of handling is by day, in input order on ties. Off: The basic order of '
        'handling is input order.'
    ),
    'LAST_COPY': (
        'On: Of identical packed tablets the last listed is used first. Off: Of identical packed tablets '
        'the first listed is used first.'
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
def generate(rng, size):
    days = rng.choice([5, 7, 7])
    drugs = rng.sample(["iron", "zinc", "statin", "aspirin"], rng.randint(2, 3))
    prescribed = [(rng.randrange(days), rng.choice(drugs)) for _ in range(size)]
    packed = [((day + rng.choice([0, 0, 1, -1, 2, -2])) % days, drug) for day, drug in rng.sample(prescribed, min(size, 7))]
    packed += [rng.choice(packed), (rng.randrange(days), rng.choice(drugs))]
    rng.shuffle(packed)
    return dict(prescribed=prescribed, packed=packed, days=days, tolerance=rng.choice([1, 2, 2]))
