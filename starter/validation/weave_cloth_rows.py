# A model wrote this function with switches, from examples/subjects.txt:97.
SUMMARY = (
    "Weaves rows of cloth. threading gives each warp thread's shaft, each pick in picks names a "
    'treadle, and tie_ups is a list of layers that map treadles to shafts; an unknown treadle has no '
    "shafts. A thread that is up is written 'X' and one that is down '.'. Returns one text per woven "
    'row.'
)
RULES = {
    'ADD_UP': (
        "After the layers are applied, a treadle also gets the first listed shaft of each layer's entry for "
        'it.'
    ),
    'SKIP_EMPTY': 'A pick whose treadle has no shafts weaves no row and has no other effect.',
    'REPEAT': (
        'A pick with the same treadle as the pick directly before it, not counting picks skipped for having '
        'no shafts but counting those dropped as duplicates, has all its threads inverted from the '
        "treadle's plain row, before any other change."
    ),
    'FLOAT': (
        'After any inverting, a thread that would be up, and is up in both of the last two woven rows, is '
        'put down.'
    ),
    'SELVEDGE': (
        'As the last change to a row other than the first, its first thread is set opposite to the first '
        'thread of the row before.'
    ),
    'DOUBLE': (
        'A finished row that equals the last woven row in all threads but the first, whatever that one is, '
        'is not woven.'
    ),
}
CHOICES = {
    'LAST_WINS': (
        "On: Layers are applied from first to last, a later one replacing a treadle's shafts. Off: Layers "
        "are applied from last to first, an earlier one replacing a treadle's shafts."
    ),
    'RISING': (
        "On: Threads on the treadle's shafts are up and the others down. Off: Threads on the treadle's "
        'shafts are down and the others up.'
    ),
    'FROM_RIGHT': 'On: The threading is reversed before anything else. Off: The threading is used as given.',
    'BOTTOM_UP': (
        'On: The rows are returned with the last woven first. Off: The rows are returned in order of '
        'weaving.'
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
def generate(rng, size):
    threading = [1, 2, 3, 4] + [rng.randint(1, 4) for _ in range(rng.randint(0, 2))]
    rng.shuffle(threading)
    tie_ups = [{treadle: rng.sample([1, 2, 3, 4], rng.choice([1, 2, 2, 3])) for treadle in sorted(rng.sample("abc", count))} for count in (3, 2)]
    picks = [rng.choice("aaabbbccd") for _ in range(size)]
    return dict(picks=picks, threading=threading, tie_ups=tie_ups)
