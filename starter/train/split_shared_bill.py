# A model wrote this function with switches, from examples/subjects.txt:47.
SUMMARY = (
    'Splits a bill of dishes (price, eaters) among friends, dish by dish. Repeated eaters count once '
    'and names that are not in friends are ignored; a dish with no eater left is skipped. Each sharer '
    'pays the price divided by their number, rounded down, and the units left over go 1 each to sharers '
    "in turn. Returns each friend's total."
)
RULES = {
    'TABLE': (
        'A dish with no known eater is shared by all friends, as if it listed them in the order of friends, '
        'instead of being skipped.'
    ),
    'ROTATE': (
        'For the units left over, the order of turns is rotated left by the number of such units handed out '
        'for all earlier dishes, modulo the number of sharers.'
    ),
    'FAIR': (
        'Units left over go first to the sharers with the lowest total before this dish, otherwise keeping '
        'the order of turns after any rotation.'
    ),
    'BUDGET': (
        'Sharers whose total is above the budget before a dish do not share it, unless that would leave '
        'nobody.'
    ),
    'TREAT': (
        'A friend who was the only sharer of the most recent dish that was not skipped does not share this '
        'dish if anyone else still does; this is decided after all other exclusions.'
    ),
    'SERVICE': (
        'A dish that has more than 2 sharers after all exclusions costs 1 more, added after any cut or '
        'check of its price against the budget.'
    ),
}
CHOICES = {
    'SEATING': (
        'On: Turns follow the order of friends. Off: Turns follow the order in which the dish lists its '
        'eaters.'
    ),
    'BACKWARDS': (
        'On: The order of turns is reversed before any other change to it. Off: The order of turns is not '
        'reversed.'
    ),
    'DEAR_FIRST': (
        'On: Dishes are handled from dearest to cheapest, in input order on ties. Off: Dishes are handled '
        'in input order.'
    ),
    'CAP_FIRST': (
        "On: A dish's price is cut to the budget before anything is added. Off: A dish whose price is above "
        'the budget is paid separately and skipped.'
    ),
}

def split_shared_bill(dishes: list[tuple[int, list[str]]], friends: list[str], budget: int) -> dict[str, int]:
    totals = dict.fromkeys(friends, 0)
    if ROTATE:
        handed = 0
    if TREAT:
        previous = []
    for price, eaters in (sorted(dishes, key=lambda dish: -dish[0]) if DEAR_FIRST else dishes):
        if CAP_FIRST:
            price = min(price, budget)
        else:
            if price > budget:
                continue
        sharers = [name for name in totals if name in eaters] if SEATING else [name for name in dict.fromkeys(eaters) if name in totals]
        if TABLE:
            sharers = sharers or list(totals)
        if not sharers:
            continue
        if BUDGET:
            sharers = [name for name in sharers if totals[name] <= budget] or sharers
        if TREAT:
            sharers = previous = [name for name in sharers if [name] != previous] or sharers
        if SERVICE:
            if len(sharers) > 2:
                price += 1
        share, extra = divmod(price, len(sharers))
        if BACKWARDS:
            sharers = sharers[::-1]
        if ROTATE:
            shift = handed % len(sharers)
            sharers = sharers[shift:] + sharers[:shift]
            handed += extra
        if FAIR:
            sharers = sorted(sharers, key=totals.get)
        for turn, name in enumerate(sharers):
            totals[name] += share + (turn < extra)
    return totals


# The generator of its calls.
def generate(rng, size):
    friends = rng.sample(["ann", "bo", "cy", "di", "ed"], rng.randint(3, 4))
    budget = rng.randint(8, 10) + size // 2
    dishes = []
    for _ in range(size):
        eaters = rng.sample(friends, rng.choice([0, 1, 2, 2, 2, 3, 3]))
        if rng.random() < 0.08:
            eaters.append(rng.choice(friends + ["zed"]))
        dishes.append((rng.choice([3, 5, 5, 7, 7, 8, budget, budget + 3]), eaters))
    return dict(dishes=dishes, friends=friends, budget=budget)
