# A model wrote this function with switches, from examples/subjects.txt:80.
SUMMARY = (
    "Moves a pupil's standing mark, which begins at `start`, through the pieces of `work` (score, days "
    "late). A piece's value is its score less a late penalty based on `penalty`, not below 0. For each "
    'piece the mark takes a step towards that value. The step limit is normally `max_step`. Returns (score, '
    'mark afterwards) for each piece that is counted, in the order handled.'
)
RULES = {
    'DROP_LOWEST': (
        'If more than 2 pieces would otherwise be counted, the one with the lowest score is left out, '
        'before any sorting. On a tie the first in input order is left out.'
    ),
    'GRACE': (
        'The first late piece that is handled keeps its place in the order but is otherwise treated in '
        'every way as on time.'
    ),
    'REPEAT_LATE': (
        'A late piece handled directly after another late piece loses 1 more from its value, not below 0.'
    ),
    'MOMENTUM': (
        'The step limit is 1 greater if the mark is to move in the same direction as it actually moved for '
        'the piece handled directly before.'
    ),
    'CUSHION': (
        'If the mark rose for the piece handled directly before, a fall is made 1 smaller after the step '
        'has been limited.'
    ),
    'LATE_CAP': 'A late piece raises the mark by at most 1, whatever else applies.',
}
CHOICES = {
    'PER_DAY': (
        'On: The late penalty is `penalty` for each day late. Off: The late penalty is `penalty` once for '
        'any late piece.'
    ),
    'HALFWAY': (
        'On: Before it is limited, the step is half the distance from the mark to the value, with its size '
        'rounded up. Off: Before it is limited, the step is the whole distance from the mark to the value.'
    ),
    'LATE_LAST': (
        'On: Pieces are handled by rising days late, in input order on ties. Off: Pieces are handled in '
        'input order.'
    ),
    'ZERO_COUNTS': (
        'On: A piece with score 0 is counted like any other. Off: Pieces with score 0 are not counted, and '
        'are left out before anything else.'
    ),
}

def track_standing_mark(work: list[tuple[int, int]], start: int, max_step: int, penalty: int) -> list[tuple[int, int]]:
    if not ZERO_COUNTS:
        work = [piece for piece in work if piece[0] > 0]
    if DROP_LOWEST:
        if len(work) > 2:
            work = list(work)
            work.remove(min(work, key=lambda piece: piece[0]))
    mark = start
    history = []
    if GRACE:
        forgiven = False
    if REPEAT_LATE:
        was_late = False
    if MOMENTUM or CUSHION:
        last_move = 0
    for score, days in (sorted(work, key=lambda piece: piece[1]) if LATE_LAST else work):
        if GRACE:
            if days and not forgiven:
                days, forgiven = 0, True
        value = score - penalty * (days if PER_DAY else min(days, 1))
        if REPEAT_LATE:
            if days and was_late:
                value -= 1
            was_late = days > 0
        move = max(0, value) - mark
        if HALFWAY:
            move = (move + 1) // 2 if move > 0 else move // 2
        limit = max_step
        if MOMENTUM:
            if move * last_move > 0:
                limit += 1
        move = max(-limit, min(limit, move))
        if CUSHION:
            if move < 0 < last_move:
                move += 1
        if LATE_CAP:
            if days:
                move = min(move, 1)
        if MOMENTUM or CUSHION:
            last_move = move
        mark += move
        history.append((score, mark))
    return history


# The generator of its calls.
INPUTS = (
    '`work` is a non-empty list of pairs of whole numbers of at least 0, `start` and `penalty` are whole '
    'numbers of at least 0, and `max_step` is a whole number of at least 1.'
)


def generate(rng, size):
    work = [(rng.choice([0, 4, 7, 9, 10, 12, 13, 15, 18, 20]), rng.choice([0, 0, 0, 1, 2, 2, 3])) for _ in range(size)]
    return dict(work=work, start=rng.randint(6, 14), max_step=rng.randint(2, 4), penalty=rng.randint(1, 2))


def generate_wide(rng, size):
    top = rng.choice([10, 20, 40, 60, 100, 150])
    scores = [0] + [rng.randint(1, top) for _ in range(7)]
    delays = [0, 0, 0, 1, 2, rng.randint(1, 6), rng.randint(3, 14)]
    work = [(rng.choice(scores), rng.choice(delays)) for _ in range(size)]
    start = rng.choice([0] + [rng.randint(1, top)] * 9)
    return dict(work=work, start=start, max_step=rng.randint(1, top // 3), penalty=rng.randint(0, 2 + top // 12))
