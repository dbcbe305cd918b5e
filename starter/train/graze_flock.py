# A model wrote this function with switches, from examples/subjects.txt:192.
SUMMARY = (
    'Grazes a flock for one day per entry of `needs`. `paddocks` gives the grass of each paddock, counted '
    'from 0, and the flock starts in paddock 0. Each day it normally stays if its paddock has enough '
    "grass for the day's need, and otherwise moves to another paddock, if there is one. The candidates "
    'for a move are normally all other paddocks, taken in turn from the one next to the current paddock. '
    'The flock then eats the need, or what there is if that is less. After that, every other paddock with '
    'less than `cap` grass grows, normally by 1. Returns (paddock, grass eaten) for each day.'
)
RULES = {
    'HUNGER': (
        "Half of what the flock lacked of a day's need, rounded up, is added to the next day's need. What "
        "is added counts as part of that day's need."
    ),
    'ROTATE': 'After two days in a row in the same paddock, the flock moves even if there is enough grass.',
    'NO_RETURN': (
        'The paddock that the flock left at its previous move is no candidate for a move, unless it is '
        'the only one.'
    ),
    'BARE': 'A paddock with no grass does not grow on the day on which the flock leaves it.',
    'TRAMPLE': (
        'On a day with a move, the new paddock loses 1 more grass after the flock has eaten, if any is '
        'left.'
    ),
    'LUSH': (
        'A growing paddock that has less than half of `cap` grows by 2 instead of 1, unless the flock '
        'ended the day before in it. On the first day there is no day before.'
    ),
}
CHOICES = {
    'RICHEST': (
        'On: A move goes to the candidate with the most grass, the first in turn on a tie. Off: A move '
        'goes to the first candidate in turn that has enough grass, or to the first in turn if none has.'
    ),
    'FORWARD': (
        "On: The candidates for a move are taken in turn upward from the current paddock's number, "
        'wrapping round. Off: The candidates for a move are taken in turn downward from the current '
        "paddock's number, wrapping round."
    ),
    'EXACT': 'On: Grass equal to the need is enough. Off: Only grass above the need is enough.',
    'START_CAPPED': (
        'On: Starting grass above `cap` is cut to `cap`. Off: Starting grass above `cap` is kept.'
    ),
}

def graze_flock(needs: list[int], paddocks: list[int], cap: int) -> list[tuple[int, int]]:
    if not paddocks:
        return []
    grass = [min(amount, cap) for amount in paddocks] if START_CAPPED else list(paddocks)
    here = 0
    days = []
    if HUNGER:
        lacked = 0
    if NO_RETURN:
        left = None
    for need in needs:
        if HUNGER:
            need += (lacked + 1) // 2
        enough = need if EXACT else need + 1
        moving = grass[here] < enough
        if ROTATE:
            if [paddock for paddock, _ in days[-2:]] == [here, here]:
                moving = True
        if BARE or TRAMPLE or LUSH:
            before = here
        if moving and len(grass) > 1:
            choices = [(here + step if FORWARD else here - step) % len(grass) for step in range(1, len(grass))]
            if NO_RETURN:
                choices = [paddock for paddock in choices if paddock != left] or choices
                left = here
            here = max(choices, key=lambda paddock: grass[paddock] if RICHEST else grass[paddock] >= enough)
        eaten = min(need, grass[here])
        grass[here] -= eaten
        if TRAMPLE:
            if here != before:
                grass[here] = max(0, grass[here] - 1)
        if HUNGER:
            lacked = need - eaten
        for paddock in range(len(grass)):
            if paddock == here or grass[paddock] >= cap:
                continue
            if BARE:
                if paddock == before and grass[paddock] == 0:
                    continue
            if LUSH:
                if (not days or paddock != before) and 2 * grass[paddock] < cap:
                    grass[paddock] += 1
            grass[paddock] += 1
        days.append((here, eaten))
    return days


# The generator of its calls.
INPUTS = (
    '`needs` and `paddocks` are non-empty lists of whole numbers of at least 0, and `cap` is a whole '
    'number of at least 1, which entries of `paddocks` may exceed.'
)


def generate(rng, size):
    cap = rng.randint(4, 6)
    paddocks = [rng.choice([1, 2, 3, cap, cap + 2]) for _ in range(rng.choice([3, 3, 4]))]
    return dict(needs=[rng.choice([1, 1, 2, 2, 3, 4, 5]) for _ in range(size)], paddocks=paddocks, cap=cap)


def generate_wide(rng, size):
    cap = rng.choice([1, 2, 3, 5, 7, 8, 9, 10, 12, 15, 20, 40])
    paddocks = []
    for _ in range(rng.choice([1, 2, 3, 3, 4, 5, 5, 6, 7, 9])):
        paddocks.append(rng.choice([rng.randint(0, cap), rng.randint(0, cap), cap, cap + rng.randint(1, cap)]))
    top = rng.choice([cap // 2, cap, cap, cap * 3 // 2]) + 1
    needs = [rng.randint(rng.choice([0, top // 2]), top) for _ in range(size)]
    return dict(needs=needs, paddocks=paddocks, cap=cap)
