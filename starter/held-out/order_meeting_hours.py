# A model wrote this function with switches, from examples/subjects.txt:85.
SUMMARY = (
    'Puts the hours at which people are free into the order in which to propose them for a meeting. '
    "free lists (person, hour); repeated entries count once. An hour's score starts as the number of "
    'people free then, and only hours with enough people, as measured by quorum, are proposed. Again '
    'and again, the scores of the remaining hours are worked out afresh and the best hour is proposed. '
    'Returns (hour, people free then) in the order proposed.'
)
RULES = {
    'FAIR': (
        'An hour scores 1 more if someone is free then who was not free at the hour proposed last; this '
        'does not apply to the first proposal.'
    ),
    'SPREAD': 'An hour scores 1 less if it is directly next to any hour already proposed.',
    'ROOM': (
        'An hour scores 1 more if all its people are also free in the following hour (hour + 1), and that '
        'hour has not been proposed yet; a dropped hour counts as not proposed.'
    ),
    'HOST': (
        'Until an hour has been proposed at which the person of the first entry is free, only hours with '
        'that person are considered, if any remain.'
    ),
    'ZIGZAG': (
        'From the third proposal on, only hours that reverse the direction of the last step (earlier after '
        'a step to a later hour, and the other way round) are considered, if there are any among those '
        'otherwise considered.'
    ),
    'DROP_TWIN': (
        'When an hour is proposed, the remaining hours directly next to it that have exactly the same '
        'people are dropped.'
    ),
}
CHOICES = {
    'AT_LEAST': 'On: An hour needs at least quorum people. Off: An hour needs more than quorum people.',
    'EARLY': (
        'On: A tie that remains at the end goes to the earlier hour. Off: A tie that remains at the end '
        'goes to the later hour.'
    ),
    'NEAR': (
        'On: At equal score, the hour nearest to the one proposed last wins, if there has been a proposal. '
        'Off: At equal score, the distance from the hour proposed last plays no part.'
    ),
    'SORT_NAMES': (
        "On: An hour's people are listed in sorted order. Off: An hour's people are listed in the order of "
        'their first entries for that hour.'
    ),
}

def order_meeting_hours(free: list[tuple[str, int]], quorum: int) -> list[tuple[int, list[str]]]:
    people = {}
    for person, hour in dict.fromkeys(free):
        people.setdefault(hour, []).append(person)
    remaining = [hour for hour, names in people.items() if (len(names) >= quorum if AT_LEAST else len(names) > quorum)]
    order = []
    while remaining:
        options = remaining
        if HOST:
            if not any(free[0][0] in people[hour] for hour in order):
                options = [hour for hour in options if free[0][0] in people[hour]] or options
        if ZIGZAG:
            if len(order) >= 2:
                options = [hour for hour in options if (hour > order[-1]) != (order[-1] > order[-2])] or options
        scores = {hour: len(people[hour]) for hour in options}
        if FAIR:
            for hour in options:
                if order and set(people[hour]) - set(people[order[-1]]):
                    scores[hour] += 1
        if SPREAD:
            for hour in options:
                if hour - 1 in order or hour + 1 in order:
                    scores[hour] -= 1
        if ROOM:
            for hour in options:
                if hour + 1 not in order and set(people[hour]) <= set(people.get(hour + 1, [])):
                    scores[hour] += 1
        best = [hour for hour in options if scores[hour] == max(scores.values())]
        if NEAR:
            if order:
                gap = min(abs(hour - order[-1]) for hour in best)
                best = [hour for hour in best if abs(hour - order[-1]) == gap]
        chosen = min(best) if EARLY else max(best)
        order.append(chosen)
        remaining.remove(chosen)
        if DROP_TWIN:
            remaining = [hour for hour in remaining if abs(hour - chosen) != 1 or set(people[hour]) != set(people[chosen])]
    return [(hour, sorted(people[hour]) if SORT_NAMES else people[hour]) for hour in order]


# The generator of its calls.
def generate(rng, size):
    hours = range(9, 9 + min(9, size // 2 + 2))
    free = rng.sample([(person, hour) for person in ["Al", "Bo", "Cy"] for hour in hours], size)
    if size > 3 and rng.random() < 0.2:
        free[-1] = rng.choice(free[:-1])
    return {"free": free, "quorum": rng.choice([1, 1, 1, 1, 2])}
