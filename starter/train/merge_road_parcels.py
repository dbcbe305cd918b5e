# A model wrote this function with switches, from examples/subjects.txt:126.
SUMMARY = (
    'Replays merge `requests`, each a pair of names, on `parcels`, which maps names to frontages in road '
    'order. Each name stands for its holding parcel: at first its own, and after merges the surviving parcel '
    'that contains it. A request with an unknown name, or with both names in one parcel, is ignored. The '
    'joint frontage of the two holding parcels is normally the sum of their frontages, and the limit is '
    'normally `max_frontage`. If the limit does not allow the joint frontage, the merge is refused. Otherwise '
    'they normally merge: one survives with the joint frontage and absorbs the other. Returns (name, holding '
    "parcel's name, that parcel's frontage) for each name in `parcels`."
)
RULES = {
    'NEARBY': (
        'A merge is refused if more than one parcel that has not been absorbed lies between the two holding '
        'parcels. Each parcel lies at the road position of its own name.'
    ),
    'BOUNDARY': (
        'The joint frontage is 1 less than the sum of the two frontages, both against the limit and after the '
        'merge.'
    ),
    'COOL_OFF': (
        'A merge is refused if the latest earlier request that was not ignored ended in a merge, and either '
        'holding parcel is the survivor of that merge.'
    ),
    'APPEAL': (
        'The limit is 2 higher for a request if either holding parcel was itself one of the two holding '
        'parcels in an earlier request that was refused, for any reason. This lasts for good and never adds '
        'up. A parcel does not gain it by absorbing one that has it.'
    ),
    'VETERAN': (
        'If just one of two merging parcels has absorbed a parcel before, it survives, whatever the '
        'frontages.'
    ),
    'STALE_NAMES': (
        'A request is ignored if both of its names are of parcels that have already been absorbed.'
    ),
}
CHOICES = {
    'AT_LIMIT': (
        'On: A joint frontage equal to the limit is allowed. Off: The joint frontage must be below the limit.'
    ),
    'WIDER_SURVIVES': (
        'On: Of two merging parcels, the one with the larger frontage normally survives. Off: Of two merging '
        'parcels, the one with the smaller frontage normally survives.'
    ),
    'FIRST_TIE': (
        "On: If two merging parcels have equal frontages, the holding parcel of the request's first name "
        'normally survives. Off: If two merging parcels have equal frontages, the holding parcel of the '
        "request's second name normally survives."
    ),
    'GROUPED': (
        "On: The result is sorted by the holding parcel's name, in road order on ties. Off: The result is in "
        'road order.'
    ),
}

def merge_road_parcels(parcels: dict[str, int], requests: list[tuple[str, str]], max_frontage: int) -> list[tuple[str, str, int]]:
    holder = {name: name for name in parcels}
    frontage = dict(parcels)
    if COOL_OFF:
        fresh = None
    if APPEAL:
        refused = set()
    for first, second in requests:
        if first not in holder or second not in holder or holder[first] == holder[second]:
            continue
        if STALE_NAMES:
            if first not in frontage and second not in frontage:
                continue
        pair = [holder[first], holder[second]]
        joint = frontage[pair[0]] + frontage[pair[1]]
        if BOUNDARY:
            joint -= 1
        limit = max_frontage
        if APPEAL:
            if refused.intersection(pair):
                limit += 2
        allowed = joint <= limit if AT_LIMIT else joint < limit
        if NEARBY:
            if abs(list(frontage).index(pair[0]) - list(frontage).index(pair[1])) > 2:
                allowed = False
        if COOL_OFF:
            allowed = allowed and fresh not in pair
            fresh = None
        if not allowed:
            if APPEAL:
                refused.update(pair)
            continue
        if not FIRST_TIE:
            pair.reverse()
        pair.sort(key=lambda name: -frontage[name] if WIDER_SURVIVES else frontage[name])
        if VETERAN:
            pair.sort(key=lambda name: list(holder.values()).count(name) == 1)
        survivor, absorbed = pair
        frontage[survivor] = joint
        del frontage[absorbed]
        holder = {name: survivor if owner == absorbed else owner for name, owner in holder.items()}
        if COOL_OFF:
            fresh = survivor
    rows = [(name, owner, frontage[owner]) for name, owner in holder.items()]
    return sorted(rows, key=lambda row: row[1]) if GROUPED else rows


# The generator of its calls.
INPUTS = (
    '`parcels` is a dict of at least 2 lower-case words to whole numbers of at least 1, `requests` is a '
    'non-empty list of pairs of lower-case words, which may be equal or missing from `parcels`, and '
    '`max_frontage` is a whole number of at least 1.'
)


def generate(rng, size):
    names = rng.sample(["barn", "farm", "inn", "mill", "pond", "shop", "wood", "yard"], min(8, 5 + size // 4))
    parcels = {name: rng.choice([2, 2, 2, 3, 3, 4, 6]) for name in names}
    requests = [(names[0], names[1]), (names[2], names[3])] if size > 2 and rng.random() < 0.6 else []
    while len(requests) < size:
        first, second = rng.sample(rng.choice([names, names[:4]]), 2)
        requests.append((first, second if rng.random() < 0.95 else "moor"))
    return dict(parcels=parcels, requests=requests, max_frontage=rng.randint(7, 14))


def generate_wide(rng, size):
    pool = (
        "orchard meadow chapel quarry bakery school vineyard paddock brewery cottage forge garden manor stables "
        "warehouse"
    ).split()
    rng.shuffle(pool)
    names = pool[:rng.randint(2 + size // 6, min(14, 5 + size // 2))]
    unit = rng.choice([1, 1, 1, 2, 5, 10, 25])
    parcels = {name: unit * rng.randint(1, 6) + rng.choice([0, 0, 0, 1, unit // 2]) for name in names}
    requests = []
    for _ in range(size):
        start = rng.randrange(len(names) - 1)
        pair = rng.sample(rng.choice([names, names[start:start + 3]]), 2)
        pair[1] = rng.choice([pair[1]] * 20 + [pair[0], pool[-1]])
        requests.append(tuple(rng.sample(pair, 2)))
    held = rng.sample(names, min(len(names), rng.choice([1, 2, 2, 3, 3, 4, 5, 6, 8])))
    limit = sum(parcels[name] for name in held) - rng.choice([0, 0, 1, 2])
    return dict(parcels=parcels, requests=requests, max_frontage=max(1, limit))
