# A model wrote this function with switches, from examples/subjects.txt:25.
SUMMARY = (
    'Lays out `samples` (name, replicates) one by one on a plate that is filled row by row, with '
    '`columns` wells in a row. A sample normally takes the next wells, one per replicate. A sample with '
    'no replicates is ignored. Returns the rows that are begun, each as a list of `columns` texts: the '
    "name for a sample's well, `blank` for a blank well and an empty text for an unused well."
)
RULES = {
    'TOP_UP': (
        'A sample whose name has been laid out before gets only half its replicates, rounded up. This comes '
        'before any other change to its number of wells.'
    ),
    'WASH': 'A sample that takes more than 2 wells on the plate is directly followed by one blank well.',
    'KEEP_TOGETHER': (
        'A sample that would run over the end of a begun row, but fits in a whole row, starts on the next '
        'row. The wells that it skips stay unused. Any blank well that goes before the sample is placed '
        'first.'
    ),
    'SEPARATE': (
        'One blank well is put before a sample that would start in mid-row, directly after a well of a sample '
        'with a different name but the same first character. This is judged before any rule moves the sample '
        'to the next row.'
    ),
    'EDGE': (
        'A sample of a single well gets 2 wells if it would be the first well filled in its row. This is '
        'judged after all other rules have settled its size and its place.'
    ),
    'CONTROL': (
        'One blank well is added after all samples, in a new row if needed, unless the last well is blank '
        'already or the plate is empty. This comes before the rest of the last row is filled up.'
    ),
}
CHOICES = {
    'LARGE_FIRST': (
        'On: Samples are handled from most replicates to fewest, going by the given numbers, and in input '
        'order on ties. Off: Samples are handled in input order.'
    ),
    'SNAKE': (
        'On: As the last step, every second row is reversed, starting with the second, blank and unused wells '
        'included. Off: All rows are returned in the direction in which they were filled.'
    ),
    'FILL': (
        'On: The rest of the last row is filled with blank wells. Off: The rest of the last row is filled '
        'with unused wells.'
    ),
    'CAP': (
        "On: A sample's replicates are cut to at most `columns`, after any rule that reduces them and before "
        'its place is chosen. Off: A sample may take more wells than a row has.'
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
INPUTS = (
    '`samples` is a non-empty list of pairs of a lower-case word, which may repeat, and a whole number of '
    'at least 0, `columns` is a whole number of at least 1, and `blank` is a non-empty text that is not '
    'the name of a sample.'
)


def generate(rng, size):
    columns = rng.randint(3, 5)
    names = rng.sample(["liver", "lung", "lymph", "blood", "bone", "skin"], min(6, 3 + size // 3))
    samples = [(rng.choice(names), rng.choice([1, 1, 1, 2, 2, 3, columns + 1])) for _ in range(size)]
    return dict(samples=samples, columns=columns, blank=rng.choice(["-", "BL"]))


def generate_wide(rng, size):
    columns = rng.choice([1, 2, 3, 4, 6, 6, 7, 8, 10, 12])
    pool = ["serum", "saliva", "spleen", "stomach", "plasma", "pancreas", "placenta", "kidney", "muscle", "marrow"]
    names = rng.sample(pool, rng.randint(2, 7))
    counts = [0, 1, 1, 1, 1, 2, 2, 3, 4, columns - 1, columns, columns + 1]
    samples = [(rng.choice(names), rng.choice(counts + [rng.randint(5, 2 * columns + 5)] * 2)) for _ in range(size)]
    return dict(samples=samples, columns=columns, blank=rng.choice(["-", "--", "water", "buffer", "NTC", "Blank", "0"]))
