# A model wrote this function with switches, from examples/subjects.txt:24.
SUMMARY = (
    'Serves requests (blood group, bags wanted) one by one from a stock of bags (group, age in days). A '
    'request takes usable bags of its own group, judged by max_age, up to the number wanted, and issued '
    'bags leave the stock. Returns for each requested group, in the order first handled, the ages of '
    'the bags issued to it in order.'
)
RULES = {
    'UNIVERSAL': (
        'After the bags of its own group, a request of another group may take usable bags of the universal '
        'group.'
    ),
    'RESERVE': (
        'On the first request handled for a group, the last of all usable bags open to it, in issuing '
        'order, stays in stock for that request if there is more than one such bag, however many it wants.'
    ),
    'ALL_OR_NONE': (
        'A request that cannot get all it wants, after any change to that number and any holding back, gets '
        'nothing.'
    ),
    'BACKORDER': (
        'What a request wanted, after any addition and cap, and did not get is added to the next handled '
        'request of the same group.'
    ),
    'RATION': (
        'A group that has already received a bag wants at most 2 bags per request, after any addition; the '
        'excess is forgotten.'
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
    'INCLUSIVE': 'On: A bag of exactly max_age is usable. Off: Only bags younger than max_age are usable.',
    'LARGE_FIRST': (
        'On: Requests are handled from the most bags to the fewest, in input order on ties. Off: Requests '
        'are handled in input order.'
    ),
    'UNIVERSAL_FIRST': (
        'On: After any sorting by size, requests of the universal group are moved before all others, '
        'otherwise keeping the order. Off: After any sorting by size, requests of the universal group are '
        'moved after all others, otherwise keeping the order.'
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
def generate(rng, size):
    groups = ["O"] + rng.sample(["A", "B", "AB"], 1 if size < 10 else 2)
    max_age = rng.choice([7, 10, 14])
    stock = [(rng.choice(groups), max_age - rng.choice([-1, 0, 1, 2, 3, 4, 5, 6])) for _ in range(size)]
    requests = [(rng.choice(groups), rng.choice([1, 1, 2, 3, 3, 4])) for _ in range(rng.randint(2, 4 + size // 6))]
    return dict(stock=stock, requests=requests, max_age=max_age, universal="O")
