# A model wrote this function with switches, from examples/subjects.txt:217.
SUMMARY = (
    "Follows a caller's figures (couple, places) on a line of distinct couples, each one letter, and "
    'writes a dance card. A figure takes the couple out and puts it back that many places further down '
    'the line, or up if negative, stopping at the ends; figures for unknown couples are ignored. Each '
    "figure is written as the letter, then '>' or '<' and the places actually moved, or '=' if none. "
    'The entries, followed by the final line, are joined by single spaces.'
)
RULES = {
    'BOUNCE': (
        'A couple that would go beyond an end comes back from it by the places left over, stopping at the '
        'other end.'
    ),
    'REST': (
        'A couple whose own figure has moved it to another place at an end of the line sits out its next '
        'figure, whenever that comes, which counts as a move of none.'
    ),
    'FACING': (
        "Each time a couple's own figure moves it to another place at an end, the direction of all that "
        "couple's later figures is reversed once more; being displaced by another couple does not count."
    ),
    'DITTO': 'The couple\'s letter is left out if the last written entry is for the same couple.',
    'NAME_PASSED': (
        'A move of exactly 1 place is written with the letter of the couple that stood at the new place '
        'instead of the number.'
    ),
    'TIRED': (
        "If the previous figure for a known couple was this couple's own and moved it, it goes 1 place less "
        'far than called, in either direction; a call of 0 stays 0.'
    ),
}
CHOICES = {
    'SLIDE': (
        'On: The couples in between close up to make room. Off: The couple changes places with the one at '
        'its new place instead.'
    ),
    'SHOW_STILL': (
        'On: Moves of none are written. Off: Moves of none get no entry, but still count as figures.'
    ),
    'LINE_FIRST': (
        'On: The final line is written before the entries instead. Off: The final line is written after the '
        'entries.'
    ),
    'FOLD_CASE': (
        "On: A figure's letter is put in upper case first. Off: A figure's letter is used as written."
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
def generate(rng, size):
    line = "ABCDEF"[:rng.randint(4, 6)]
    active = rng.sample(line, 3)
    figures = []
    for _ in range(size):
        couple = figures[-1][0].upper() if figures and rng.random() < 0.3 else rng.choice(active)
        figures.append((couple.lower() if rng.random() < 0.08 else couple, rng.choice([-3, -2, -2, -1, 1, 2, 2, 3, 4])))
    return dict(line=line, figures=figures)
