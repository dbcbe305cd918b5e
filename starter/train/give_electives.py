# A model wrote this function with switches, from examples/subjects.txt:81.
SUMMARY = (
    'Gives electives to requests (pupil, wishes) one by one; seats maps each elective to its free '
    'seats. A request gets one wished elective that has a free seat, which uses that seat, and unknown '
    'electives are never given. Returns (pupil, elective or an empty text) in the order handled.'
)
RULES = {
    'INHERIT': (
        'A request without wishes uses the wishes of the request handled directly before it, including any '
        'that this one inherited; this does not change the order of handling.'
    ),
    'NO_REPEAT': 'A pupil is never given an elective that they already have, also in any fallback.',
    'OVERBOOK': (
        'A request with no wished elective to be had may take its first wish if that has exactly 0 seats '
        'left, which then falls to -1; this is tried before any other fallback.'
    ),
    'FILL_IN': (
        'As the last fallback, a request that would get nothing takes the allowed elective with the most '
        'free seats, wished or not, the first in seats on a tie, if it has at least 2.'
    ),
    'FRIEND': (
        "If the elective given most recently, to anyone and in any way, is among a request's available "
        'wishes after all restrictions, it is taken before any other preference.'
    ),
    'LAST_SEAT': (
        'A pupil who already has an elective cannot take a wished elective with exactly 1 free seat.'
    ),
}
CHOICES = {
    'BY_RANK': (
        'On: Of the available wishes the first listed is taken. Off: Of the available wishes the one with '
        'the most free seats is taken, the first listed on a tie.'
    ),
    'FEW_FIRST': (
        'On: Requests are handled from fewest wishes to most, those without wishes last, in list order on '
        'ties. Off: Requests are handled in list order.'
    ),
    'REVERSED': (
        'On: The list of requests is reversed before anything else. Off: The list of requests is not '
        'reversed.'
    ),
    'TOP_TWO': (
        'On: Only the first 2 wishes of a request can be granted as wishes. Off: All wishes of a request '
        'can be granted.'
    ),
}

def give_electives(requests: list[tuple[str, list[str]]], seats: dict[str, int]) -> list[tuple[str, str]]:
    free = dict(seats)
    given = []
    if INHERIT:
        earlier = []
    if FRIEND:
        recent = None
    if REVERSED:
        requests = requests[::-1]
    if FEW_FIRST:
        requests = sorted(requests, key=lambda request: (not request[1], len(request[1])))
    for pupil, wishes in requests:
        if INHERIT:
            wishes = earlier = wishes or earlier
        allowed = [name for name in free if (pupil, name) not in given] if NO_REPEAT else free
        options = [name for name in (wishes[:2] if TOP_TWO else wishes) if name in allowed and free[name] > 0]
        if LAST_SEAT:
            if any(other == pupil and name for other, name in given):
                options = [name for name in options if free[name] > 1]
        if FRIEND:
            if recent in options:
                options = [recent]
        if OVERBOOK:
            options = options or [name for name in wishes[:1] if name in allowed and free[name] == 0]
        if FILL_IN:
            options = options or sorted((name for name in allowed if free[name] >= 2), key=lambda name: -free[name])
        if not options:
            given.append((pupil, ""))
            continue
        chosen = options[0] if BY_RANK else max(options, key=free.get)
        free[chosen] -= 1
        given.append((pupil, chosen))
        if FRIEND:
            recent = chosen
    return given


# The generator of its calls.
def generate(rng, size):
    electives = rng.sample(["art", "band", "chess", "drama", "latin"], 4)
    pupils = ["ann", "bo", "cy", "di", "ed", "flo", "gus", "hal"][:2 + size // 3]
    seats = {name: rng.randint(0, 2 + size // 4) for name in electives}
    pool = electives + ["golf"] if rng.random() < 0.3 else electives
    requests = [(rng.choice(pupils), rng.sample(pool, rng.choice([0, 1, 2, 2, 3, 3]))) for _ in range(size)]
    return dict(requests=requests, seats=seats)
