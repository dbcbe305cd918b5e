# A model wrote this function with switches, from examples/subjects.txt:126.
SUMMARY = (
    'Replays merge requests (a, b) on parcels, given as name to frontage in road order. Each name is '
    'first followed along its merge links to the parcel that now holds it. A request with an unknown '
    'name, or with both names in one parcel, is ignored. The two parcels merge if their joint frontage '
    'is allowed by max_frontage: one survives with the joint frontage and the other is linked to it. '
    "Returns (name, holding parcel, that parcel's frontage) for each name in road order."
)
RULES = {
    'NEARBY': (
        'A merge is refused if more than one surviving parcel lies between the two, by the road positions '
        'of the surviving names.'
    ),
    'BOUNDARY': 'The joint frontage is 1 less than the sum, both for the check and afterwards.',
    'COOL_OFF': (
        'A merge is refused if the latest earlier request that was not ignored ended in a merge and either '
        'parcel is its survivor.'
    ),
    'APPEAL': (
        'The frontage limit is 2 higher for a request if either of its holding parcels was itself one of '
        'the two in any earlier request refused for any reason; this lasts for good, never adds up, and '
        'does not pass to a parcel that absorbs it.'
    ),
    'VETERAN': (
        'If just one of the two parcels has absorbed another before, it survives, whatever the frontages.'
    ),
    'STALE_NAMES': 'A request is ignored if both of its names have already been absorbed.',
}
CHOICES = {
    'AT_LIMIT': (
        'On: A joint frontage equal to the limit is allowed. Off: The joint frontage must be below the '
        'limit.'
    ),
    'WIDER_SURVIVES': (
        'On: The parcel with the larger frontage survives. Off: The parcel with the smaller frontage '
        'survives.'
    ),
    'FIRST_TIE': (
        "On: With equal frontages the parcel of the request's first name survives. Off: With equal "
        "frontages the parcel of the request's second name survives."
    ),
    'GROUPED': (
        "On: The result is finally sorted by holding parcel's name, in road order on ties. Off: The result "
        'stays in road order.'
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
def generate(rng, size):
    names = list("ABCDEFGH")[:min(8, 5 + size // 4)]
    parcels = {name: rng.choice([2, 2, 3, 3, 4, 5, 7]) for name in names}
    requests = [tuple(rng.sample(names, 2)) if rng.random() < 0.95 else (rng.choice(names), "Z") for _ in range(size)]
    return dict(parcels=parcels, requests=requests, max_frontage=rng.randint(7, 13))
