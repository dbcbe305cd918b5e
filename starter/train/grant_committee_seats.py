# A model wrote this function with switches, from examples/subjects.txt:57.
SUMMARY = (
    "Decides parties' requests (party, committee, seats wanted) one by one. seats gives each "
    "committee's free seats, and an unknown committee has none. A request is cut to what its party may "
    "still take under quota, and is granted from the committee's free seats. Returns (party, committee, "
    'seats granted) for each request in the order handled, with 0 for a refusal.'
)
RULES = {
    'REDIRECT': (
        'A request for a committee with no free seat goes to the committee with the most free seats, the '
        'first listed on a tie, if any has one; this comes first, and the request then counts and is shown '
        'as one for that committee.'
    ),
    'COMPENSATE': (
        "Each request that is granted nothing raises its party's quota by 1 for all later requests."
    ),
    'NO_MAJORITY': (
        "A request is also cut so that its party holds at most half of the committee's original seats, "
        'rounded up.'
    ),
    'LAST_SEAT': (
        'For a party that already holds seats in a committee, the seats available there are 1 fewer than '
        'the free ones, not below 0.'
    ),
    'TAKE_TURNS': (
        'A request is also cut to at most 1 seat if the most recent request that was granted anything, in '
        'any committee, came from the same party.'
    ),
    'MATCH': (
        'A request is also cut to at most 1 more than the largest single grant made so far in that '
        'committee, once there has been one above 0.'
    ),
}
CHOICES = {
    'PARTIAL': (
        'On: A cut request that exceeds the available seats gets those seats. Off: A cut request that '
        'exceeds the available seats is refused.'
    ),
    'PER_COMMITTEE': (
        "On: The quota counts a party's seats in the requested committee only. Off: The quota counts a "
        "party's seats in all committees."
    ),
    'SMALL_FIRST': (
        'On: Requests are handled by rising seats wanted, in list order on ties. Off: Requests are handled '
        'in list order.'
    ),
    'FROM_END': (
        'On: The request list is reversed before anything else. Off: The request list is not reversed.'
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
def generate(rng, size):
    parties = rng.sample(["red", "blue", "green", "gold"], 3 if size < 12 else 4)
    committees = rng.sample(["budget", "health", "law", "trade"], 2 if size < 10 else 3)
    requests = [(rng.choice(parties), "sport" if rng.random() < 0.08 else rng.choice(committees), rng.choice([1, 1, 2, 3, 3, 4, 5])) for _ in range(size)]
    return dict(requests=requests, seats={name: rng.randint(4, 7 + size // 2) for name in committees}, quota=rng.randint(3, 5))
