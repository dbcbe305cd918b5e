# A model wrote this function with switches, from examples/subjects.txt:57.
SUMMARY = (
    "Decides parties' `requests` (party, committee, seats wanted) one by one. `seats` gives each "
    "committee's free seats at the start, and an unknown committee has none. A request is first cut to what "
    'its party may still take under its quota, which starts at `quota`. The cut request is granted from the '
    'seats available in the committee, which are normally all that are still free. Returns (party, '
    'committee, seats granted) for each request in the order handled, with 0 for a refusal.'
)
RULES = {
    'REDIRECT': (
        'Before it is cut in any way, a request for a committee with no free seat goes to the committee '
        'with the most free seats, if any has one. A tie goes to the first listed. The request counts, and '
        'is shown, as one for the new committee.'
    ),
    'COMPENSATE': (
        "Each request that is granted nothing raises its party's quota by 1 for all later requests."
    ),
    'NO_MAJORITY': (
        "A request is cut so that its party holds at most half of the committee's original seats, rounded "
        'up.'
    ),
    'LAST_SEAT': (
        'For a party that already holds seats in a committee, the seats available there are 1 fewer than '
        'the free ones, not below 0.'
    ),
    'TAKE_TURNS': (
        'A request is cut to at most 1 seat if the most recent request that was granted anything, in any '
        'committee, came from the same party.'
    ),
    'MATCH': (
        'Once a committee has granted any seats, a request for it is cut to at most 1 more than its largest '
        'single grant so far.'
    ),
}
CHOICES = {
    'PARTIAL': (
        'On: A request that still exceeds the available seats after all cuts gets the available seats. Off: '
        'A request that still exceeds the available seats after all cuts is refused.'
    ),
    'PER_COMMITTEE': (
        "On: The quota counts a party's seats in the requested committee only. Off: The quota counts a "
        "party's seats in all committees."
    ),
    'SMALL_FIRST': (
        'On: Just before they are handled, the requests are sorted by rising seats wanted, and ties keep '
        'their order. Off: The requests are not sorted by seats wanted.'
    ),
    'FROM_END': (
        'On: Before any sorting, the list of requests is reversed. Off: Before any sorting, the list of '
        'requests keeps its given order.'
    ),
}

def grant_committee_seats(requests: list[tuple[str, str, int]], seats: dict[str, int], quota: int) -> list[tuple[str, str, int]]:
    if FROM_END:
        requests = requests[::-1]
    if SMALL_FIRST:
        requests = sorted(requests, key=lambda request: request[2])
    free = dict(seats)
    grants = []
    for party, committee, wanted in requests:
        if REDIRECT:
            if not free.get(committee, 0) and any(free.values()):
                committee = max(free, key=free.get)
        if PER_COMMITTEE or NO_MAJORITY or LAST_SEAT:
            here = sum(count for who, where, count in grants if (who, where) == (party, committee))
        room = quota - (here if PER_COMMITTEE else sum(count for who, _, count in grants if who == party))
        if COMPENSATE:
            room += sum(who == party and count == 0 for who, _, count in grants)
        granted = min(wanted, room)
        if NO_MAJORITY:
            granted = min(granted, (seats.get(committee, 0) + 1) // 2 - here)
        if TAKE_TURNS:
            if [who for who, _, count in grants if count][-1:] == [party]:
                granted = min(granted, 1)
        if MATCH:
            largest = max((count for _, where, count in grants if where == committee), default=0)
            if largest:
                granted = min(granted, largest + 1)
        available = free.get(committee, 0)
        if LAST_SEAT:
            if here:
                available = max(0, available - 1)
        if granted > available:
            granted = available if PARTIAL else 0
        if granted:
            free[committee] -= granted
        grants.append((party, committee, granted))
    return grants


# The generator of its calls.
INPUTS = (
    '`requests` is a non-empty list of triples of two lower-case words and a whole number of at least 1; '
    '`seats` is a non-empty dict from lower-case words to whole numbers of at least 0, and may lack a '
    'requested committee; `quota` is a whole number of at least 1.'
)


def draw_requests(rng, size, parties, committees, unknown, amounts):
    return [
        (rng.choice(parties), unknown if rng.random() < 0.08 else rng.choice(committees), rng.choice(amounts))
        for _ in range(size)
    ]


def generate(rng, size):
    parties = rng.sample(["red", "blue", "green", "gold"], 3 if size < 12 else 4)
    committees = rng.sample(["budget", "health", "law", "trade"], 2 if size < 10 else 3)
    requests = draw_requests(rng, size, parties, committees, "sport", [1, 1, 2, 3, 3, 4, 5])
    seats = {name: rng.randint(4, 7 + size // 2) for name in committees}
    return dict(requests=requests, seats=seats, quota=rng.randint(3, 5))


def generate_wide(rng, size):
    parties = ["labour", "liberal", "unity", "farmers", "reform", "centre", "independent", "pirate", "left"]
    names = ["defence", "education", "energy", "housing", "transport", "culture", "ethics", "agriculture", "audit"]
    unknown, *committees = rng.sample(names, rng.randint(2, 7))
    scale = rng.choice([1, 1, 2, 3, 5])
    amounts = [1] + [rng.randint(1, 5 * scale) for _ in range(6)]
    requests = draw_requests(rng, size, rng.sample(parties, rng.randint(2, 6)), committees, unknown, amounts)
    seats = {name: 0 if rng.random() < 0.07 else rng.randint(1, (8 + size // 3) * scale) for name in committees}
    return dict(requests=requests, seats=seats, quota=rng.randint(1, (6 + size // 4) * scale))
