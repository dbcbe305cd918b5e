# A model wrote this function with switches, from examples/subjects.txt:16.
SUMMARY = (
    'Expands knitting steps (name, count) into rows of stitches. A name in motifs stands for that '
    "motif's stitches, a text with one letter each; any other name is one stitch if it is a single "
    'letter, and otherwise knits nothing. A step knits its stitches count times. Stitches fill rows of '
    'width (at least 1), and a new row starts when a stitch finds the last one full. Returns the rows '
    'as texts.'
)
RULES = {
    'INHERIT': (
        "A name such as 'rib/wide' that is not in motifs is shortened by its last '/' part until it is in "
        "motifs or has no '/' left."
    ),
    'MIRROR': 'Every second repeat within a step, starting with the second, is knitted backwards.',
    'SHARE_EDGE': (
        'A repeat of several stitches loses its first one if that equals, ignoring case, the last stitch '
        'knitted in a row that is not yet full; this is decided after any reversing and before any row '
        'break.'
    ),
    'KEEP_WHOLE': (
        'A repeat that, after any shortening, does not fit in the rest of a begun row, but would fit in an '
        'empty one of the current width, starts a new row of that width.'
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
        'On: Every second row, starting with the second, is returned reversed. Off: All rows are returned '
        'in knitting order.'
    ),
    'BOTTOM_UP': (
        'On: As the last step, the list of rows is reversed. Off: The rows are returned first row first.'
    ),
    'PAD': (
        "On: A row with fewer stitches than the given width is filled up with '.' at its right, after any "
        'reversing. Off: A short row is not filled up.'
    ),
    'MARK_START': (
        'On: The first stitch knitted by each step is shown in upper case, which affects no comparison. '
        'Off: Stitches are shown as they are given.'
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
def generate(rng, size):
    motifs = {"rib": rng.choice(["kp", "kkp"]), "lace": rng.choice(["kyo", "pyok"]), "cable": rng.choice(["pcckkp", "kccpcck"])}
    if rng.random() < 0.5:
        motifs["rib/wide"] = "kkpp"
    names = ["k", "p", "k", "rib", "rib", "lace", "cable", "rib/wide", "lace/top"]
    steps = []
    for _ in range(size):
        name = rng.choice(names)
        steps.append((name, 1 if name == "cable" else rng.choice([1, 2, 2, 3])))
    return dict(steps=steps, motifs=motifs, width=rng.randint(4, 6))
