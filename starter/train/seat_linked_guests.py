# A model wrote this function with switches, from examples/subjects.txt:196.
SUMMARY = (
    'Seats guests one by one at tables with the given numbers of seats; a name listed again is skipped. '
    'came_with links a guest to their companion, who need not be listed. A guest joins their '
    "companion's table if the companion is seated and it has a free seat; otherwise the guest picks "
    'among the tables with a free seat. Returns the names at each table in order of seating, and the '
    'guests left without a seat.'
)
RULES = {
    'CHAIN': (
        "If a guest's companion is not seated, the links are followed on to the first seated person, who "
        'counts as the companion; a loop or a missing link ends the search.'
    ),
    'REVERSE': (
        'A guest for whom no seated companion is found takes as companion the earliest seated guest who is '
        'linked directly to them, if any.'
    ),
    'EXTRA_CHAIR': (
        "The first guest of the call whose seated companion's table is full joins it on an extra chair, "
        'even if other tables have room; that table stays full, and no later guest gets one.'
    ),
    'PLAN_AHEAD': (
        'A guest who picks considers only tables with at least 2 free seats if a guest still to be handled '
        'is linked directly to them, and if there are such tables.'
    ),
    'MINGLE': (
        'Just before a pick, the table of the most recently seated guest is set aside if another is still '
        'considered.'
    ),
    'FETCH': (
        'After a guest is seated, the first guest still to be handled who is linked directly to them is '
        'moved up to be handled next.'
    ),
}
CHOICES = {
    'EMPTIEST': (
        'On: The considered table with the most free seats is picked. Off: The considered table with the '
        'fewest free seats is picked.'
    ),
    'FIRST': 'On: A tie between tables goes to the first. Off: A tie between tables goes to the last.',
    'SORTED': 'On: Guests start in alphabetical order. Off: Guests start in list order.',
    'FROM_END': (
        'On: The starting order of the guests is reversed, after repeats are skipped and after any sorting. '
        'Off: The starting order of the guests is not reversed.'
    ),
}

def seat_linked_guests(guests: list[str], came_with: dict[str, str], tables: list[int]) -> tuple[list[list[str]], list[str]]:
    pending = sorted(set(guests)) if SORTED else list(dict.fromkeys(guests))
    if FROM_END:
        pending.reverse()
    free = list(tables)
    seats = {}
    standing = []
    while pending:
        guest = pending.pop(0)
        companion = came_with.get(guest)
        if CHAIN:
            visited = set()
            while companion not in seats and companion in came_with and companion not in visited:
                visited.add(companion)
                companion = came_with[companion]
        if REVERSE:
            if companion not in seats:
                companion = next((other for other in seats if came_with.get(other) == guest), None)
        table = seats.get(companion)
        joins = table is not None and free[table] > 0
        if EXTRA_CHAIR:
            if table is not None and min(free) >= 0:
                joins = True
        if not joins:
            options = [index for index, count in enumerate(free) if count > 0]
            if not options:
                standing.append(guest)
                continue
            if PLAN_AHEAD:
                if any(came_with.get(other) == guest for other in pending):
                    options = [index for index in options if free[index] >= 2] or options
            if MINGLE:
                options = [index for index in options if index not in list(seats.values())[-1:]] or options
            table = min(options, key=lambda index: (-free[index] if EMPTIEST else free[index], index if FIRST else -index))
        seats[guest] = table
        free[table] -= 1
        if FETCH:
            pending = list(dict.fromkeys([other for other in pending if came_with.get(other) == guest][:1] + pending))
    return [[guest for guest in seats if seats[guest] == index] for index in range(len(tables))], standing


# The generator of its calls.
def generate(rng, size):
    guests = rng.sample("ann bo cy di ed fay gus hal ivy jo kit lu max ned oz pam ray sue tom val".split(), size)
    linked = rng.sample(guests, min(8, max(1, size * 2 // 3)))
    came_with = {name: rng.choice([other for other in linked * 2 + guests[:2] + ["zed"] if other != name]) for name in linked}
    count = rng.randint(2, 3) + size // 10
    return dict(guests=guests, came_with=came_with, tables=[max(1, size // count + rng.choice([-1, 0, 1, 1])) for _ in range(count)])
