# A model wrote this function with switches, from examples/subjects.txt:192.
SUMMARY = (
    'Grazes a flock on paddocks, given with their grass, for one day per entry of needs. The flock '
    'starts in paddock 0. Each day it stays if its paddock has enough grass for the need, and otherwise '
    'moves to another paddock, if there is one; it then eats the need or what there is. After that '
    'every other paddock grows by 1, unless it has cap or more. Returns (paddock, grass eaten) for each '
    'day.'
)
RULES = {
    'HUNGER': (
        "Half of what the flock lacked of a day's need, including anything added to it, is rounded up and "
        "added to the next day's need."
    ),
    'ROTATE': 'After two days in a row in the same paddock, the flock moves even if there is enough grass.',
    'NO_RETURN': (
        'When moving, the paddock that the flock left at its previous move is passed over if there is any '
        'other choice.'
    ),
    'BARE': 'A paddock with no grass does not grow on the day on which the flock leaves it.',
    'TRAMPLE': (
        'On a day with a move, the new paddock loses 1 more grass after the flock has eaten, if any is '
        'left.'
    ),
    'LUSH': (
        'A growing paddock that has less than half of cap grows by 2 instead of 1, unless the flock ended '
        'yesterday in it; on the first day there is no yesterday.'
    ),
}
CHOICES = {
    'RICHEST': (
        'On: A move goes to the choice with the most grass, the first in turn on a tie. Off: A move goes to '
        'the first choice in turn that has enough grass, or the first in turn if none has.'
    ),
    'FORWARD': (
        'On: The turn runs upward from the current paddock, wrapping round. Off: The turn runs downward '
        'from the current paddock, wrapping round.'
    ),
    'EXACT': 'On: Grass equal to the need is enough. Off: Only grass above the need is enough.',
    'START_CAPPED': 'On: Starting grass above cap is cut to cap. Off: Starting grass above cap is kept.',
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
def generate(rng, size):
    cap = rng.randint(4, 6)
    paddocks = [rng.choice([1, 2, 3, cap, cap + 2]) for _ in range(rng.choice([3, 3, 4]))]
    return dict(needs=[rng.choice([1, 1, 2, 2, 3, 4, 5]) for _ in range(size)], paddocks=paddocks, cap=cap)
