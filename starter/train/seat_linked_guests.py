# A model wrote this function with switches, from examples/subjects.txt:196.
SUMMARY = (
    "Seats `guests` one by one at `tables`, which gives each table's number of seats. A name listed again "
    'is skipped. `came_with` links a person to their companion, who need not be a listed guest. A guest '
    "joins their companion's table if the companion is seated and that table has a free seat. Otherwise "
    'the guest normally picks a table, considering all tables with a free seat, and is left without a '
    'seat if there is none. Returns the names at each table in order of seating, and the guests left '
    'without a seat in the order handled.'
)
RULES = {
    'CHAIN': (
        "If a guest's companion is not seated, the links in `came_with` are followed on to the first seated "
        'person, who counts as the companion. A loop or a missing link ends the search.'
    ),
    'REVERSE': (
        'A guest for whom no seated companion is found in any other way takes as companion the earliest '
        'seated guest whose own entry in `came_with` names them, if there is one.'
    ),
    'EXTRA_CHAIR': (
        "The first guest whose seated companion's table is full joins that table on an extra chair, even if "
        'other tables have room. The table stays full, and no later guest gets an extra chair at any table.'
    ),
    'PLAN_AHEAD': (
        'A guest who picks a table considers only tables with at least 2 free seats, if the `came_with` entry '
        'of a guest still to be handled names them. This does not apply if no table has 2 free seats.'
    ),
    'MINGLE': (
        'A guest who picks a table does not consider the table of the most recently seated guest, unless no '
        'other table is still considered. This comes after any other rule has narrowed the tables.'
    ),
    'FETCH': (
        'After a guest is seated, the first guest still to be handled whose entry in `came_with` names them '
        'is moved up to be handled next.'
    ),
}
CHOICES = {
    'EMPTIEST': (
        'On: A guest who picks a table takes the considered one with the most free seats. Off: A guest who '
        'picks a table takes the considered one with the fewest free seats.'
    ),
    'FIRST': (
        'On: A tie between tables goes to the first listed. Off: A tie between tables goes to the last '
        'listed.'
    ),
    'SORTED': (
        'On: Before anything else changes their order, the guests are lined up in alphabetical order. Off: '
        'Before anything else changes their order, the guests are lined up in list order.'
    ),
    'FROM_END': (
        'On: Before the seating starts, the order of the guests is reversed, after repeats are skipped and '
        'after any sorting. Off: The order of the guests is not reversed.'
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
INPUTS = (
    '`guests` is a non-empty list of lower-case names that may repeat, `came_with` is a possibly empty '
    'dict from a lower-case name to a different one, where either may be missing from `guests` and loops '
    'may occur, and `tables` is a non-empty list of whole numbers of at least 1.'
)


def generate(rng, size):
    guests = rng.sample("ann bo cy di ed fay gus hal ivy jo kit lu max ned oz pam ray sue tom val".split(), size)
    linked = rng.sample(guests, min(8, max(1, size * 2 // 3)))
    companions = linked * 2 + guests[:2] + ["zed"]
    came_with = {name: rng.choice([other for other in companions if other != name]) for name in linked}
    count = rng.randint(2, 3) + size // 10
    tables = [max(1, size // count + rng.choice([-1, 0, 1, 1])) for _ in range(count)]
    return dict(guests=guests, came_with=came_with, tables=tables)


def generate_wide(rng, size):
    pool = ("maria yusuf li christopher eve noor pavel zoe margaret omar ines hugo priya sven wanda amir beatrice "
            "carlos dora elias farah george hana igor julia kenji leila mateo nina oscar paula rosa tariq uma").split()
    people = rng.sample(pool, size + 2)
    guests = people[:size]
    for index in range(1, size):
        if rng.random() < 0.07:
            guests[index] = rng.choice(guests[:index])
    linked = rng.sample(people, rng.randint(size // 3, size + 1))
    came_with = {name: rng.choice([other for other in people + linked[:3] * 2 if other != name]) for name in linked}
    count = rng.randint(1, 4 + size // 3)
    tables = [max(1, size // count + rng.choice([-2, -1, 0, 0, 1, 2, 3])) for _ in range(count)]
    return dict(guests=guests, came_with=came_with, tables=tables)
