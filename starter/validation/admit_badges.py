# A model wrote this function with switches, from examples/subjects.txt:129.
SUMMARY = (
    "Decides which swipes (badge, zone) a building's doors admit, in order. Zones are numbered from 0, "
    "the outside, where every badge starts. clearance gives each badge's level, 0 if unknown. A swipe "
    "for zone 0 is always admitted. Any other is admitted if the zone is at most the badge's level and "
    'has room, meaning that fewer than capacity other badges count as being in it. An admitted badge '
    "moves to that zone. Returns (admitted, the badge's zone) for each swipe. A zone has room if fewer "
    'than capacity other badges are in it.'
)
RULES = {
    'NO_SKIP': (
        "A swipe for a zone more than 1 above the badge's current zone is refused, unless the badge has "
        'been admitted to that zone before.'
    ),
    'ESCORT': (
        "For this swipe's check of the zone against its level only, a badge's level counts as 1 higher if "
        "the swipe directly before was another badge's admitted swipe for the same zone."
    ),
    'PASSBACK': 'A swipe for the zone that the badge is already in is refused, unless that is zone 0.',
    'LOCK': (
        "After a refusal, the same badge's next swipe is refused too, unless it is for a lower zone than "
        'the badge is in or for zone 0; a swipe made under this lock starts no new one.'
    ),
    'BUMP': (
        'A swipe that fails only for room is admitted if a badge that counts as being in the zone has a '
        'lower current level, ignoring any escort; just the one with the lowest, the alphabetically first '
        'on ties, is put outside, with no other effect on it.'
    ),
    'EXPIRE': (
        'When a badge that is inside is admitted to zone 0, its level drops by 1 for good, but not below 1; '
        'the levels compared between badges are the current ones.'
    ),
}
CHOICES = {
    'NESTED': (
        'On: For room, badges in higher zones count as being in the zone too. Off: For room, only badges in '
        'exactly that zone count.'
    ),
    'SHOW_BEFORE': (
        "On: The zone shown is the badge's zone before the swipe. Off: The zone shown is the badge's zone "
        'after the swipe.'
    ),
    'IGNORE_CASE': (
        'On: The badges of the swipes are put in lower case before anything else. Off: Badges keep their '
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
def generate(rng, size):
    clearance = dict(zip("abcd", rng.sample([1, 2, 2, 2, 3], 4)))
    swipes = []
    for _ in range(size):
        badge = rng.choice("aabbcd")
        swipes.append((badge.upper() if rng.random() < 0.06 else badge, rng.choice([0, 1, 1, 1, 1, 2, 2, 2, 3])))
    return {"swipes": swipes, "clearance": clearance, "capacity": rng.choice([1, 1, 1, 2])}
