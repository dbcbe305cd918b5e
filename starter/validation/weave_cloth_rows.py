# A model wrote this function with switches, from examples/subjects.txt:97.
SUMMARY = (
    'Weaves rows of cloth. `threading` gives the shaft of each warp thread. `tie_ups` is a list of layers '
    'that map treadles to lists of shafts, and the layers together give each treadle its shafts. A treadle '
    'that is in no layer has no shafts. Each pick in `picks` names a treadle and, in order, normally weaves '
    "one row. In a row each thread is up or down, normally by whether its shaft is one of the treadle's "
    "shafts. Returns one text per woven row, with 'X' for each thread that is up and '.' for each that is "
    'down.'
)
RULES = {
    'ADD_UP': (
        "After the layers are applied, a treadle gains the first listed shaft, if any, of each layer's entry "
        'for it.'
    ),
    'SKIP_EMPTY': (
        'Before any row is woven, the picks whose treadle has no shafts are removed, as if they had never '
        'been in `picks`.'
    ),
    'REPEAT': (
        'A pick with the same treadle as the pick directly before it has all threads of its row inverted, '
        'before any other change to the row. The pick before counts even if its finished row was not woven.'
    ),
    'FLOAT': (
        'A thread that would be up, and is up in both of the last two woven rows, is put down. This is judged '
        'after any rule that inverts the whole row.'
    ),
    'SELVEDGE': (
        'As the last change to a row other than the first, its first thread is set opposite to the first '
        'thread of the last woven row.'
    ),
    'DOUBLE': 'A finished row is not woven if it equals the last woven row from the second thread on.',
}
CHOICES = {
    'LAST_WINS': (
        'On: The layers are applied from first to last, so the last layer that lists a treadle sets its '
        'shafts. Off: The layers are applied from last to first, so the first layer that lists a treadle sets '
        'its shafts.'
    ),
    'RISING': (
        "On: Before any rule changes a row, threads on the treadle's shafts are up and the others down. Off: "
        "Before any rule changes a row, threads on the treadle's shafts are down and the others up."
    ),
    'FROM_RIGHT': 'On: `threading` is reversed before anything else. Off: `threading` is used as given.',
    'BOTTOM_UP': (
        'On: The rows are returned with the last woven first. Off: The rows are returned in order of weaving.'
    ),
}

def weave_cloth_rows(picks: list[str], threading: list[int], tie_ups: list[dict[str, list[int]]]) -> list[str]:
    shafts = {}
    for layer in (tie_ups if LAST_WINS else reversed(tie_ups)):
        shafts.update(layer)
    if ADD_UP:
        for treadle in shafts:
            shafts[treadle] = shafts[treadle] + [shaft for layer in tie_ups for shaft in layer.get(treadle, [])[:1]]
    if FROM_RIGHT:
        threading = threading[::-1]
    if SKIP_EMPTY:
        picks = [treadle for treadle in picks if shafts.get(treadle)]
    rows = []
    for index, treadle in enumerate(picks):
        row = [(shaft in shafts.get(treadle, []) if RISING else shaft not in shafts.get(treadle, [])) for shaft in threading]
        if REPEAT:
            if index and picks[index - 1] == treadle:
                row = [not up for up in row]
        if FLOAT:
            if len(rows) >= 2:
                row = [up and not (first and second) for up, first, second in zip(row, rows[-2], rows[-1])]
        if SELVEDGE:
            if rows and row:
                row[0] = not rows[-1][0]
        if DOUBLE:
            if rows and row[1:] == rows[-1][1:]:
                continue
        rows.append(row)
    return ["".join("X" if up else "." for up in row) for row in (reversed(rows) if BOTTOM_UP else rows)]


# The generator of its calls.
INPUTS = (
    '`picks` is a non-empty list of lower-case words, `threading` is a list of at least 2 whole numbers of at '
    'least 1, and `tie_ups` is a non-empty list of dicts from lower-case words to lists of distinct whole '
    'numbers of at least 1, where the dicts and their lists may be empty and a pick need not be in any dict.'
)


def generate(rng, size):
    threading = [1, 2, 3, 4] + [rng.randint(1, 4) for _ in range(rng.randint(0, 2))]
    rng.shuffle(threading)
    treadles = ["left", "mid", "right"]
    tie_ups = []
    for count in (3, 2):
        names = sorted(rng.sample(treadles, count))
        tie_ups.append({name: rng.sample([1, 2, 3, 4], rng.choice([1, 2, 2, 3])) for name in names})
    picks = [rng.choice(treadles * 2 + ["left", "mid", "spare"]) for _ in range(size)]
    return dict(picks=picks, threading=threading, tie_ups=tie_ups)


def generate_wide(rng, size):
    treadles = rng.sample("tabby twill satin border ground pattern outer inner herringbone".split(), rng.randint(2, 7))
    shafts = range(1, rng.choice([2, 3, 4, 6, 8, 12, 16]) + 1)
    repeat = rng.choice([list(shafts), list(shafts) + list(shafts[-2:0:-1]), rng.sample(shafts, len(shafts))])
    threading = (repeat * 12)[:rng.choice([2, 3, len(shafts), len(shafts) + 3, 16, 24])]
    tie_ups = []
    for layer in range(rng.randint(1, 4)):
        names = rng.sample(treadles, rng.randint(0 if layer else len(treadles) - 1, len(treadles)))
        counts = [0, 1] + [len(shafts) // 2, rng.randint(1, len(shafts))] * 4
        tie_ups.append({name: rng.sample(shafts, rng.choice(counts)) for name in names})
    rng.shuffle(tie_ups)
    picks = [rng.choice(treadles + treadles[:1]) for _ in range(size)]
    return dict(picks=picks, threading=threading, tie_ups=tie_ups)
