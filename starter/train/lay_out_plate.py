# A model wrote this function with switches, from examples/subjects.txt:25.
SUMMARY = (
    'Lays out samples (name, replicates) one by one on a plate that is filled row by row, each row '
    'having the given number of columns. A sample takes one consecutive well per replicate, and a '
    'sample with no replicates is ignored. Returns the rows that are begun as lists of names, with the '
    'text blank in blank wells and an empty text in unused wells.'
)
RULES = {
    'TOP_UP': (
        'A sample whose name has been laid out before gets only half its replicates, rounded up, before any '
        'other change.'
    ),
    'WASH': 'A sample of more than 2 wells, as laid out, is directly followed by one blank well.',
    'KEEP_TOGETHER': (
        'After any leading blank, a sample that would run over the end of a begun row but fits in a whole '
        'row starts on the next row, leaving the wells between unused.'
    ),
    'SEPARATE': (
        'Before any move to the next row, a sample that would start in mid-row directly after a well of a '
        'differently named sample with the same first character is preceded by one blank well.'
    ),
    'EDGE': (
        'A sample of a single well that would, after all other moves, fall in the first column gets 2 '
        'wells.'
    ),
    'CONTROL': (
        'After all samples and before the last row is filled up, one blank well is added, beginning a new '
        'row if needed, unless the last well is blank already or the plate is empty.'
    ),
}
CHOICES = {
    'LARGE_FIRST': (
        'On: Samples are handled from most replicates to fewest as given, in input order on ties. Off: '
        'Samples are handled in input order.'
    ),
    'SNAKE': (
        'On: At the very end the second, fourth and further even rows are reversed, blank and unused wells '
        'included. Off: All rows run from left to right.'
    ),
    'FILL': (
        'On: The rest of the last row is filled with blank wells. Off: The rest of the last row is filled '
        'with unused wells.'
    ),
    'CAP': (
        "On: After any halving and before any move, a sample's replicates are cut to the number of columns. "
        'Off: A sample may have more replicates than a row has columns.'
    ),
}

def lay_out_plate(samples: list[tuple[str, int]], columns: int, blank: str) -> list[list[str]]:
    wells = []
    for name, count in (sorted(samples, key=lambda sample: -sample[1]) if LARGE_FIRST else samples):
        if count <= 0:
            continue
        if TOP_UP:
            if name in wells:
                count = (count + 1) // 2
        if CAP:
            count = min(count, columns)
        if SEPARATE:
            if len(wells) % columns and wells[-1] not in (name, blank) and wells[-1][:1] == name[:1]:
                wells.append(blank)
        if KEEP_TOGETHER:
            rest = -len(wells) % columns
            if rest < count <= columns:
                wells += [""] * rest
        if EDGE:
            if count == 1 and len(wells) % columns == 0:
                count = 2
        wells += [name] * count
        if WASH:
            if count > 2:
                wells.append(blank)
    if CONTROL:
        if wells and wells[-1] != blank:
            wells.append(blank)
    wells += [blank if FILL else ""] * (-len(wells) % columns)
    rows = [wells[start:start + columns] for start in range(0, len(wells), columns)]
    if SNAKE:
        for row in rows[1::2]:
            row.reverse()
    return rows


# The generator of its calls.
def generate(rng, size):
    columns = rng.randint(3, 5)
    names = rng.sample(["a1", "a2", "a3", "b1", "b2", "c1"], min(6, 3 + size // 3))
    samples = [(rng.choice(names), rng.choice([1, 1, 1, 2, 2, 3, columns + 1])) for _ in range(size)]
    return dict(samples=samples, columns=columns, blank=rng.choice(["-", "BL"]))
