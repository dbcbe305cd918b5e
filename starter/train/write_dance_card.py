# A model wrote this function with switches, from examples/subjects.txt:217.
SUMMARY = (
    "Follows a caller's `figures` (couple, places) on `line`, a text with one distinct letter per couple, "
    'and writes a dance card. A figure normally moves its couple that many places towards the end of the '
    'line, or towards its start if negative, and stops at either end. Figures for couples that are not in '
    "the line are ignored. A figure's entry is normally the couple's letter, followed by '>' (towards the "
    "end) or '<' (towards the start) and the places actually moved, or by '=' for a move of no places. "
    'Returns one text in which the entries and the final line are joined by single spaces.'
)
RULES = {
    'BOUNCE': (
        'A couple that would go beyond an end of the line comes back from that end by the places left over, '
        'but stops at the other end.'
    ),
    'REST': (
        'A couple that its own figure has moved to a new place at either end of the line sits out its next '
        'figure, whenever that comes. That figure counts as a move of no places.'
    ),
    'FACING': (
        "Each time a couple's own figure moves it to a new place at either end of the line, the direction of "
        "all that couple's later figures is reversed once more. Being displaced by another couple does not "
        'count.'
    ),
    'DITTO': (
        'An entry leaves out its leading letter if the entry written before it is for the same couple.'
    ),
    'NAME_PASSED': (
        'In the entry for a move of exactly 1 place, the number is replaced by the letter of the couple that '
        'stood at the new place.'
    ),
    'TIRED': (
        'A couple goes 1 place less far than called, in either direction, if the previous figure was its own '
        'and moved it. Ignored figures do not count as previous, and a call of 0 stays 0.'
    ),
}
CHOICES = {
    'SLIDE': (
        'On: A moving couple is taken out and put in at its new place, and the couples in between close up. '
        'Off: A moving couple changes places with the couple that stands at its new place.'
    ),
    'SHOW_STILL': (
        'On: A move of no places gets an entry. Off: A move of no places gets no entry, but still counts as a '
        'figure.'
    ),
    'LINE_FIRST': (
        'On: The final line is written before the entries. Off: The final line is written after the entries.'
    ),
    'FOLD_CASE': (
        "On: A figure's letter is put in upper case before anything else. Off: A figure's letter is used as "
        'written, and case matters.'
    ),
}

def write_dance_card(line: str, figures: list[tuple[str, int]]) -> str:
    order = list(line)
    last = len(order) - 1
    entries = []
    if REST:
        resting = set()
    if FACING:
        turned = set()
    if DITTO:
        written = None
    if TIRED:
        mover = None
    for couple, places in figures:
        if FOLD_CASE:
            couple = couple.upper()
        if couple not in order:
            continue
        if TIRED:
            if couple == mover and places:
                places -= 1 if places > 0 else -1
        if FACING:
            if couple in turned:
                places = -places
        if REST:
            if couple in resting:
                resting.remove(couple)
                places = 0
        start = order.index(couple)
        end = start + places
        if BOUNCE:
            end = -end if end < 0 else min(end, 2 * last - end)
        end = max(0, min(last, end))
        distance = str(abs(end - start))
        if NAME_PASSED:
            if abs(end - start) == 1:
                distance = order[end]
        if SLIDE:
            order.insert(end, order.pop(start))
        else:
            order[start], order[end] = order[end], order[start]
        if REST:
            if end != start and end in (0, last):
                resting.add(couple)
        if FACING:
            if end != start and end in (0, last):
                turned ^= {couple}
        if TIRED:
            mover = couple if end != start else None
        if not SHOW_STILL:
            if end == start:
                continue
        move = "=" if end == start else (">" if end > start else "<") + distance
        if DITTO:
            entries.append(move if couple == written else couple + move)
            written = couple
        else:
            entries.append(couple + move)
    return " ".join(["".join(order)] + entries if LINE_FIRST else entries + ["".join(order)])


# The generator of its calls.
INPUTS = (
    '`line` is a text of at least 2 distinct capital letters in any order, and `figures` is a non-empty '
    'list of pairs of one letter in either case, which need not be in `line`, and a whole number that may '
    'be 0 or negative.'
)


def generate(rng, size):
    line = "ABCDEF"[:rng.randint(4, 6)]
    active = rng.sample(line, 3)
    figures = []
    for _ in range(size):
        couple = figures[-1][0].upper() if figures and rng.random() < 0.3 else rng.choice(active)
        couple = couple.lower() if rng.random() < 0.08 else couple
        figures.append((couple, rng.choice([-3, -2, -2, -1, 1, 2, 2, 3, 4])))
    return dict(line=line, figures=figures)


def generate_wide(rng, size):
    absent, *line = rng.sample("ABCDEFGHIJKLMNOPQRSTUVWXYZ", 1 + rng.choice([2, 3, 5, 7, 8, 10, 12, 16]))
    if rng.random() < 0.5:
        line.sort()
    active = rng.sample(line, min(len(line), rng.randint(2, 6)))
    figures = []
    for _ in range(size):
        couple = figures[-1][0].upper() if figures and rng.random() < 0.3 else rng.choice(active)
        couple = rng.choice([couple] * 14 + [couple.lower(), couple.lower(), absent])
        places = rng.choice([1, 2, rng.randint(0, len(line)), rng.randint(1, len(line)), rng.randint(0, 2 * len(line))])
        figures.append((couple, rng.choice([places, -places])))
    return dict(line="".join(line), figures=figures)
