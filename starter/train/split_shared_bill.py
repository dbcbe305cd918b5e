# A model wrote this function with switches, from examples/subjects.txt:47.
SUMMARY = (
    "Splits a bill of `dishes` (price, eaters) among `friends`, dish by dish. A dish's sharers are normally "
    'its eaters. A repeated eater counts once, at its first place, and names that are not in `friends` are '
    'ignored. A dish with no eater left is normally skipped. `budget` limits the price of a dish. Each '
    'sharer pays the price divided by the number of sharers, rounded down. The units left over go 1 each to '
    "the first sharers in an order of turns. Returns each friend's total."
)
RULES = {
    'TABLE': (
        'A dish with no eater who is in `friends` is not skipped for that reason. All of `friends`, in '
        'their order, count as its eaters.'
    ),
    'ROTATE': (
        "A dish's order of turns is rotated left by the number of left-over units handed out for all dishes "
        'handled before it, modulo the number of sharers.'
    ),
    'FAIR': (
        "As the last change to a dish's order of turns, the sharers are sorted by their totals before this "
        'dish, lowest first, keeping their order on ties.'
    ),
    'BUDGET': (
        'Eaters whose total before a dish is above `budget` do not share that dish, unless that would leave '
        'nobody.'
    ),
    'TREAT': (
        'A friend who was the only sharer of the latest dish that was not skipped does not share the next '
        'dish, if anyone else still does. This is decided after anything else that excludes sharers.'
    ),
    'SERVICE': (
        'A dish that ends up with more than 2 sharers costs 1 more. This is added after its price has been '
        'checked against `budget` or cut to it.'
    ),
}
CHOICES = {
    'SEATING': (
        'On: The order of turns starts as the order of `friends`. Off: The order of turns starts as the '
        'order in which the dish lists its eaters.'
    ),
    'BACKWARDS': (
        'On: The order of turns is reversed before any other change to it. Off: The order of turns is not '
        'reversed.'
    ),
    'DEAR_FIRST': (
        'On: Dishes are handled from highest listed price to lowest, in input order on ties. Off: Dishes '
        'are handled in input order.'
    ),
    'CAP_FIRST': (
        'On: A listed price above `budget` is cut to `budget`, before anything is added to it. Off: A dish '
        'whose listed price is above `budget` is paid separately and skipped.'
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
INPUTS = (
    '`dishes` is a non-empty list of pairs of a whole number of at least 1 and a list, possibly empty, of '
    'lower-case names, which may repeat or be missing from `friends`, `friends` is a non-empty list of '
    'unique lower-case names, and `budget` is a whole number of at least 1.'
)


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


def generate_wide(rng, size):
    names = ["maria", "tom", "yusuf", "li", "christopher", "eve", "noor", "pavel", "zoe", "ingrid"]
    friends = rng.sample(names, rng.choice([1, 2, 3, 4, 5, 5, 6, 7, 8]))
    budget = rng.choice([1, 4, 7, 12, 20, 25, 30, 45, 60, 100, 250])
    prices = [rng.randint(1 + budget // 4, budget) for _ in range(6)]
    prices += [budget, budget + rng.randint(1, budget), rng.randint(1, 3)]
    dishes = []
    for _ in range(size):
        eaters = rng.sample(friends, min(len(friends), rng.choice([0, 1, 1, 2, 2, 3, 3, 4, 5, 8])))
        if rng.random() < 0.15:
            eaters.insert(rng.randint(0, len(eaters)), rng.choice(eaters * 2 + names))
        dishes.append((rng.choice(prices), eaters))
    return dict(dishes=dishes, friends=friends, budget=budget)
