# A model wrote this function with switches, from examples/subjects.txt:16.
SUMMARY = (
    'Expands knitting `steps` (name, count) into rows of stitches. A name in `motifs` stands for that '
    "motif's stitches, a text with one letter each. Any other name is one stitch if it is a single letter, "
    'and otherwise normally knits nothing. A step normally knits its stitches count times, and each time is '
    'a repeat. Stitches fill rows, which normally hold `width` stitches, and a new row starts when a stitch '
    'finds the last one full. Returns the rows as texts.'
)
RULES = {
    'INHERIT': (
        "A name that is not in `motifs`, like 'rib/wide', first loses its last '/' and the part after it. "
        "This goes on until the name is in `motifs` or has no '/' left."
    ),
    'MIRROR': 'Every second repeat within a step, starting with the second, is knitted backwards.',
    'SHARE_EDGE': (
        'A repeat of several stitches loses its first stitch if that equals the last stitch knitted, '
        'ignoring case, and the current row is not yet full. This is decided after any reversing of the '
        'repeat and before the repeat starts any new row.'
    ),
    'KEEP_WHOLE': (
        'A repeat that does not fit in the rest of the current row, but would fit in an empty row of the '
        'same width, starts a new row of that width. A stitch that another rule takes off the repeat is not '
        'counted.'
    ),
    'STOP_AT_EDGE': (
        "When a repeat ends exactly at the end of a row, the step's remaining repeats are dropped."
    ),
    'WIDEN': (
        'Each new row that is started between two stitches of one repeat is 1 wider than the row before it, '
        'and later rows keep that width.'
    ),
}
CHOICES = {
    'TURN': (
        'On: Every second row knitted, starting with the second, is returned with its stitches reversed. '
        'Off: Every row is returned with its stitches in knitting order.'
    ),
    'BOTTOM_UP': 'On: The rows are returned last row first. Off: The rows are returned first row first.',
    'PAD': (
        "On: A row with fewer than `width` stitches is filled up to `width` with '.' at its right, after any "
        'reversing of the row. Off: A row with fewer than `width` stitches is not filled up.'
    ),
    'MARK_START': (
        'On: The first stitch knitted by each step is shown in upper case, which affects no comparison. Off: '
        'All stitches are shown in the case in which they are given.'
    ),
}

def expand_knitting_rows(steps: list[tuple[str, int]], motifs: dict[str, str], width: int) -> list[str]:
    rows = []
    limit = width
    for name, count in steps:
        if INHERIT:
            while name not in motifs and "/" in name:
                name = name.rpartition("/")[0]
        motif = motifs.get(name, name if len(name) == 1 and name.isalpha() else "")
        for repeat in range(count if motif else 0):
            stitches = motif
            if MIRROR:
                if repeat % 2:
                    stitches = stitches[::-1]
            if SHARE_EDGE:
                if len(stitches) > 1 and rows and len(rows[-1]) < limit and rows[-1][-1].lower() == stitches[0].lower():
                    stitches = stitches[1:]
            if KEEP_WHOLE:
                if rows and limit - len(rows[-1]) < len(stitches) <= limit:
                    rows.append("")
            for i, stitch in enumerate(stitches):
                if not rows or len(rows[-1]) >= limit:
                    rows.append("")
                    if WIDEN:
                        if i:
                            limit += 1
                if MARK_START:
                    if repeat == 0 and i == 0:
                        stitch = stitch.upper()
                rows[-1] += stitch
            if STOP_AT_EDGE:
                if len(rows[-1]) == limit:
                    break
    if TURN:
        rows = [row[::-1] if i % 2 else row for i, row in enumerate(rows)]
    if PAD:
        rows = [row.ljust(width, ".") for row in rows]
    return rows[::-1] if BOTTOM_UP else rows


# The generator of its calls.
INPUTS = (
    '`steps` is a non-empty list of pairs of a name and a count of at least 1, where a name is one or more '
    "lower-case words or single letters joined by '/' and need not be in `motifs`; `motifs` is a dict, "
    'possibly empty, from names to non-empty texts of lower-case letters; and `width` is a whole number of '
    'at least 1.'
)


def generate(rng, size):
    motifs = {"rib": rng.choice(["kp", "kkp"]), "lace": rng.choice(["kyo", "pyok"])}
    motifs["cable"] = rng.choice(["pcckkp", "kccpcck"])
    if rng.random() < 0.5:
        motifs["rib/wide"] = "kkpp"
    names = ["k", "p", "k", "rib", "rib", "lace", "cable", "rib/wide", "lace/top"]
    steps = []
    for _ in range(size):
        name = rng.choice(names)
        steps.append((name, 1 if name == "cable" else rng.choice([1, 2, 2, 3])))
    return dict(steps=steps, motifs=motifs, width=rng.randint(4, 6))


def generate_wide(rng, size):
    book = {
        "moss": "kppk", "garter": "kk", "basketweave": "kkkkpppp", "chevron": "ykkkdkkky", "honeycomb": "cckkffkk",
        "bobble": "ppbp", "eyelet": "kyt", "diamond": "kktykyskkppp", "slip": "ks", "edge": "s", "m": "ktk",
    }
    names = rng.sample(list(book), rng.randint(2, 6))
    motifs = {name: book[name] + rng.choice(["", "", "k", "pp"]) for name in names if rng.random() < 0.85}
    for name in names[:2]:
        names += [name + "/left", name + "/left/narrow", name + "/border"]
        if rng.random() < 0.5:
            motifs[name + "/left"] = book[name][::-1] + "p"
    names += list(motifs) + ["k", "p", rng.choice(["s", "y", "k/loose"])]
    steps = [(rng.choice(names), rng.choice([1, 1, 2, 2, 3, 4, 5, 7, 10])) for _ in range(size)]
    return dict(steps=steps, motifs=motifs, width=rng.choice([1, 2, 3, 5, 7, 8, 9, 10, 12, 16, 24]))
