# A model wrote this function with switches, from examples/subjects.txt:24.
SUMMARY = (
    'Serves `requests` (blood group, bags wanted) one by one from a `stock` of bags (group, age in days). '
    'Whether a bag is usable is judged by its age against `max_age`. `universal` names the universal '
    'group. Normally a request takes usable bags of its own group, as many as it can up to the number '
    'wanted. Issued bags leave the stock. Returns a dict that gives for each requested group, in the '
    'order first handled, the ages of the bags issued to it, in order of issue.'
)
RULES = {
    'UNIVERSAL': (
        'A request of a group other than `universal` may take usable bags of the universal group, after the '
        'usable bags of its own group.'
    ),
    'RESERVE': (
        'The first request handled for a group cannot take the last of all the usable bags open to it, in '
        'issuing order, however many it wants. This does not apply if only one bag is open to it.'
    ),
    'ALL_OR_NONE': (
        'A request that cannot get all it wants gets nothing. This is judged after other rules have changed '
        'the number wanted or held bags back.'
    ),
    'BACKORDER': (
        'The number of bags that a request wanted but did not get is added to what the next handled request '
        'of the same group wants. The number wanted is taken after all changes to it, including this one.'
    ),
    'RATION': (
        'A request of a group that has already received a bag wants at most 2 bags, even if another rule has '
        'added to its number. The excess is forgotten.'
    ),
    'AGEING': (
        'After each request that receives a bag, all bags left in stock become 1 day older, both for '
        'usability and for the ages reported.'
    ),
}
CHOICES = {
    'OLDEST': (
        'On: Within a group the oldest bags are issued first. Off: Within a group the freshest bags are '
        'issued first.'
    ),
    'INCLUSIVE': (
        'On: A bag is usable if its age is at most `max_age`. Off: A bag is usable only if its age is below '
        '`max_age`.'
    ),
    'LARGE_FIRST': (
        'On: Before anything else changes their order, requests are sorted from the most bags wanted to the '
        'fewest, in input order on ties. Off: Requests are not sorted by the number of bags wanted.'
    ),
    'UNIVERSAL_FIRST': (
        'On: Requests of the universal group are handled before all others. This comes after any other '
        'sorting, and otherwise keeps the order. Off: Requests of the universal group are handled after all '
        'others. This comes after any other sorting, and otherwise keeps the order.'
    ),
}

def issue_blood_bags(stock: list[tuple[str, int]], requests: list[tuple[str, int]], max_age: int, universal: str) -> dict[str, list[int]]:
    bags = sorted(stock, key=lambda bag: -bag[1] if OLDEST else bag[1])
    issued = {}
    if BACKORDER:
        owed = {}
    if LARGE_FIRST:
        requests = sorted(requests, key=lambda request: -request[1])
    for group, wanted in sorted(requests, key=lambda request: request[0] != universal if UNIVERSAL_FIRST else request[0] == universal):
        if BACKORDER:
            wanted += owed.get(group, 0)
        if RATION:
            if issued.get(group):
                wanted = min(wanted, 2)
        usable = [bag for bag in bags if (bag[1] <= max_age if INCLUSIVE else bag[1] < max_age)]
        offered = [bag for bag in usable if bag[0] == group]
        if UNIVERSAL:
            if group != universal:
                offered += [bag for bag in usable if bag[0] == universal]
        if RESERVE:
            if group not in issued and len(offered) > 1:
                offered.pop()
        taken = offered[:wanted]
        if ALL_OR_NONE:
            if len(taken) < wanted:
                taken = []
        if BACKORDER:
            owed[group] = wanted - len(taken)
        for bag in taken:
            bags.remove(bag)
        issued.setdefault(group, []).extend(age for _, age in taken)
        if AGEING:
            if taken:
                bags = [(kind, age + 1) for kind, age in bags]
    return issued


# The generator of its calls.
INPUTS = (
    '`stock` is a possibly empty list of (blood group, whole age of at least 0), `requests` is a '
    'non-empty list of (blood group, whole number of at least 1), `max_age` is a whole number of at least '
    "1, and `universal` is a blood group that need not occur in either list, where a blood group is 'O', "
    "'A', 'B' or 'AB', with or without '+' or '-' after it."
)


def generate(rng, size):
    groups = ["O"] + rng.sample(["A", "B", "AB"], 1 if size < 10 else 2)
    max_age = rng.choice([7, 10, 14])
    stock = [(rng.choice(groups), max_age - rng.choice([-1, 0, 1, 2, 3, 4, 5, 6])) for _ in range(size)]
    requests = [(rng.choice(groups), rng.choice([1, 1, 2, 3, 3, 4])) for _ in range(rng.randint(2, 4 + size // 6))]
    return dict(stock=stock, requests=requests, max_age=max_age, universal="O")


def generate_wide(rng, size):
    kinds = rng.choice([["O", "A", "B", "AB"]] + [["O-", "O+", "A-", "A+", "B-", "B+", "AB-", "AB+"]] * 2)
    groups = rng.sample(kinds, rng.randint(1, min(len(kinds), 2 + size // 8)))
    universal = rng.choice(groups if rng.random() < 0.9 else kinds)
    max_age = rng.choice([1, 3, 5, 21, 28, 35, 42, 42, 365])
    stock = []
    for _ in range(size if rng.random() < 0.96 else 0):
        ages = [max_age - rng.randint(0, 3), rng.randint(0, max_age), rng.randint(0, max_age * 5 // 4 + 1)]
        stock.append((rng.choice(groups), max(0, rng.choice(ages))))
    most = 3 + size // 3
    requests = []
    for _ in range(rng.randint(1, 4 + size // 3)):
        group = rng.choice(groups if rng.random() < 0.93 else kinds)
        requests.append((group, rng.choice([1, 2, 3, rng.randint(1, most), rng.randint(3, most + 2)])))
    return dict(stock=stock, requests=requests, max_age=max_age, universal=universal)
