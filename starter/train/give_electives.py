# A model wrote this function with switches, from examples/subjects.txt:81.
SUMMARY = (
    'Gives electives to `requests` (pupil, wishes) one by one, normally in list order. `seats` maps each '
    'elective to its free seats. A wish is available if its elective has a free seat and no rule bars '
    'it. A request gets one of its available wishes, and normally nothing if it has none. Each elective '
    'given uses up a seat, and electives that are not in `seats` are never given. Returns (pupil, '
    'elective or an empty text) for each request, in the order handled.'
)
RULES = {
    'INHERIT': (
        'A request without wishes uses the wishes of the request handled directly before it, even if those '
        'were taken over in the same way. This does not change the order of handling.'
    ),
    'NO_REPEAT': 'A pupil is never given an elective that they already have, whatever else applies.',
    'OVERBOOK': (
        'A request with no available wish takes its first wish if that has exactly 0 free seats, which then '
        'fall to -1. This is tried before any other fallback.'
    ),
    'FILL_IN': (
        'As the last fallback, a request that would get nothing takes an elective with at least 2 free '
        'seats, wished or not, if the pupil may be given one. Of these it takes the one with the most free '
        'seats, the first in `seats` on a tie.'
    ),
    'FRIEND': (
        "If the elective given most recently, to anyone and in any way, is among a request's available "
        'wishes, it is taken before any other preference.'
    ),
    'LAST_SEAT': 'For a pupil who already has an elective, a wish with exactly 1 free seat is not available.',
}
CHOICES = {
    'BY_RANK': (
        'On: Of the available wishes the first listed is taken. Off: Of the available wishes the one with '
        'the most free seats is taken, the first listed on a tie.'
    ),
    'FEW_FIRST': (
        'On: Requests are handled from fewest listed wishes to most, with those without wishes last. Ties '
        'keep their order. Off: Requests are not sorted by their number of wishes.'
    ),
    'REVERSED': (
        'On: The list of requests is reversed before anything else. Off: The list of requests is not '
        'reversed.'
    ),
    'TOP_TWO': (
        'On: Only the first 2 wishes of a request can count as available wishes. Off: A wish can count as '
        'available wherever it stands in its request.'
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
INPUTS = (
    '`requests` is a non-empty list of pairs of a lower-case name, which may repeat, and a list, which '
    'may be empty, of distinct lower-case words, and `seats` is a non-empty dict from lower-case words, '
    'not always all that occur in `requests`, to whole numbers of at least 0.'
)


def generate(rng, size):
    electives = rng.sample(["art", "band", "chess", "drama", "latin"], 4)
    pupils = ["ann", "bo", "cy", "di", "ed", "flo", "gus", "hal"][:2 + size // 3]
    seats = {name: rng.randint(0, 2 + size // 4) for name in electives}
    pool = electives + ["golf"] if rng.random() < 0.3 else electives
    requests = [(rng.choice(pupils), rng.sample(pool, rng.choice([0, 1, 2, 2, 3, 3]))) for _ in range(size)]
    return dict(requests=requests, seats=seats)


def generate_wide(rng, size):
    words = "robotics pottery spanish choir debate film yoga photography coding dance astronomy cooking".split()
    *electives, unknown = rng.sample(words, rng.choice([2, 3, 3, 4, 6, 7, 9]))
    names = "maria tom yusuf li christopher eve noor pavel zoe amara jonas mei oscar priya".split()
    pupils = rng.sample(names, rng.randint(1 + size // 6, 3 + size // 3))
    seats = {name: rng.randint(0, 2 + 2 * size // len(electives)) for name in electives}
    pool = electives + [unknown] if rng.random() < 0.4 else electives
    counts = [min(count, len(pool)) for count in [0, 1, 1, 2, 2, 3, 4, 6]]
    requests = [(rng.choice(pupils), rng.sample(pool, rng.choice(counts))) for _ in range(size)]
    return dict(requests=requests, seats=seats)
