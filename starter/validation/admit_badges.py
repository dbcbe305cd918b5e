# A model wrote this function with switches, from examples/subjects.txt:129.
SUMMARY = (
    "Decides which `swipes` (badge, zone) a building's doors admit, in order. Zones are numbered from 0, "
    "the outside, where every badge starts. `clearance` gives each badge's level at the start, 0 if "
    'unknown. A swipe for zone 0 is always admitted. Any other is normally admitted if the zone is at most '
    "the badge's level and has room, and is refused if not. A zone has room if fewer than `capacity` other "
    "badges count as being in it. An admitted badge moves to that zone. Returns (admitted, the badge's "
    'zone) for each swipe.'
)
RULES = {
    'NO_SKIP': (
        "A swipe for a zone more than 1 above the badge's current zone is refused, unless the badge has "
        'been admitted to that zone before.'
    ),
    'ESCORT': (
        "A badge's level counts as 1 higher if the swipe directly before was another badge's admitted swipe "
        "for the same zone. This holds only for checking this swipe's zone against the level."
    ),
    'PASSBACK': 'A swipe for the zone that the badge is already in is refused, unless that is zone 0.',
    'LOCK': (
        'A refusal locks the badge for its next swipe. That swipe is refused unless it is for zone 0 or for '
        'a lower zone than the badge is in. A swipe made under a lock starts no new lock.'
    ),
    'BUMP': (
        'A swipe that fails only for room is admitted if a badge that counts as being in the zone has a '
        'lower level than the swiping badge. Current levels are compared, without any bonus for a single '
        'swipe. The one badge with the lowest level, on ties the first name by character code, is put in '
        'zone 0 with no other effect on it.'
    ),
    'EXPIRE': (
        'When a badge in a zone above 0 swipes for zone 0, its level drops by 1 for good, if it is above 1. '
        'The lowered level counts wherever levels are compared.'
    ),
}
CHOICES = {
    'NESTED': (
        "On: For a zone's room, the badges in that zone and in all higher zones count as being in it. Off: "
        "For a zone's room, only the badges in exactly that zone count as being in it."
    ),
    'SHOW_BEFORE': (
        "On: The zone shown is the badge's zone before the swipe. Off: The zone shown is the badge's zone "
        'after the swipe.'
    ),
    'IGNORE_CASE': (
        'On: The badges in `swipes` are put in lower case before anything else. Off: Badges keep their '
        'case, and case matters.'
    ),
}
FIXED = {'COUNT_SELF': True}

def admit_badges(swipes: list[tuple[str, int]], clearance: dict[str, int], capacity: int) -> list[tuple[bool, int]]:
    if IGNORE_CASE:
        swipes = [(badge.lower(), zone) for badge, zone in swipes]
    levels = dict(clearance)
    places = {}
    log = []
    if LOCK:
        locked = set()
    for badge, zone in swipes:
        before = places.get(badge, 0)
        level = levels.get(badge, 0)
        if ESCORT:
            if log and log[-1][0] and swipes[len(log) - 1][0] != badge and swipes[len(log) - 1][1] == zone:
                level += 1
        allowed = zone <= level
        if NO_SKIP:
            if zone > before + 1 and not any(result[0] and tuple(swipe) == (badge, zone) for swipe, result in zip(swipes, log)):
                allowed = False
        if PASSBACK:
            if zone == before:
                allowed = False
        if LOCK:
            if badge in locked and zone >= before:
                allowed = False
        others = [other for other, place in places.items() if other != badge and (place >= zone if NESTED else place == zone)]
        admitted = zone == 0 or (allowed and (len(others) < capacity if COUNT_SELF else len(others) <= capacity))
        if BUMP:
            weaker = [(levels.get(other, 0), other) for other in others if levels.get(other, 0) < levels.get(badge, 0)]
            if allowed and not admitted and weaker:
                places[min(weaker)[1]] = 0
                admitted = True
        if LOCK:
            if badge in locked:
                locked.remove(badge)
            elif not admitted:
                locked.add(badge)
        if EXPIRE:
            if zone == 0 and before and levels.get(badge, 0) > 1:
                levels[badge] -= 1
        if admitted:
            places[badge] = zone
        log.append((admitted, before if SHOW_BEFORE else places.get(badge, 0)))
    return log


# The generator of its calls.
INPUTS = (
    '`swipes` is a non-empty list of pairs of a name, made of letters in any case, and a whole number of at '
    'least 0; `clearance` is a non-empty dict from lower-case names to whole numbers of at least 0, and may '
    'lack a swiped name; `capacity` is a whole number of at least 1.'
)


def generate(rng, size):
    names = rng.sample(["ann", "bob", "eva", "max"], 4)
    clearance = dict(zip(names, [2, rng.choice([1, 1, 2]), rng.choice([0, 0, 0, 1]), rng.choice([2, 3])]))
    swipes, last = [], {}
    for _ in range(size):
        badge = rng.choice(names + names[:1] * 2 + names[1:2])
        zone = rng.choice([[1, 1, 1, 2], [0, 1, 2, 2, 2], [0, 0, 0, 2, 3], [0, 1, 2]][last.get(badge, 0)])
        if swipes and swipes[-1][1] and rng.random() < 0.3:
            badge, zone = rng.choice(names[1:3] + names[2:3]), swipes[-1][1]
        last[badge] = zone
        swipes.append((badge.title() if rng.random() < 0.06 else badge, zone))
    return {"swipes": swipes, "clearance": clearance, "capacity": rng.choice([1, 1, 2, 2, 2])}


def generate_wide(rng, size):
    capacity = rng.randint(1, 3 + size // 10)
    names = ["maria", "tom", "yusuf", "li", "christopher", "ida", "noor", "pavel", "zoe", "amelia", "kofi"]
    names = rng.sample(names, capacity + rng.randint(1, 4))
    top = rng.randint(2, 7)
    clearance = {name: rng.choice([rng.randint(0, top), top - 1, top]) for name in names}
    if rng.random() < 0.25:
        del clearance[names[-1]]
    busy = rng.choice([1, 1, rng.randint(1, top)])
    swipes, last = [], {}
    for i in range(size):
        badge = rng.choice([names[i % len(names)], names[i % len(names)], rng.choice(names), names[0]])
        onward = min(top + 1, last.get(badge, 0) + 1)
        last[badge] = rng.choice([0, busy, busy, busy, onward, onward, onward, rng.randint(1, top)])
        swipes.append((rng.choice([badge] * 24 + [badge.title(), badge.upper()]), last[badge]))
    return {"swipes": swipes, "clearance": clearance, "capacity": capacity}
