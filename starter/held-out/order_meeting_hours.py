# A model wrote this function with switches, from examples/subjects.txt:85.
SUMMARY = (
    'Puts the hours at which people are free into the order in which to propose them for a meeting. `free` '
    'lists (person, hour), and repeated entries count once. Only hours with enough people, as measured by '
    '`quorum`, can be proposed. They are proposed one at a time until none remains. Each time, the considered '
    "hour with the highest score is proposed, and normally all remaining hours are considered. An hour's "
    'score is worked out afresh each time, and is normally the number of people free at it. Returns (hour, '
    'list of the people free at it) in the order proposed.'
)
RULES = {
    'FAIR': (
        'From the second proposal on, an hour scores 1 more if someone is free at it who is not free at the '
        'hour proposed last.'
    ),
    'SPREAD': 'An hour scores 1 less if it is directly next to any hour already proposed.',
    'ROOM': (
        'An hour scores 1 more if all its people are free in the following hour (hour + 1) too, and the '
        'following hour has not been proposed yet. The following hour need not be one that can still be '
        'proposed.'
    ),
    'HOST': (
        'The host is the person in the first entry of `free`. Until an hour at which the host is free has '
        'been proposed, only hours at which the host is free are considered, if any remain.'
    ),
    'ZIGZAG': (
        'From the third proposal on, the direction should reverse. If the last proposal was later than the '
        'one before it, only hours earlier than the last are considered, and the other way round. This comes '
        'after any other narrowing, and is skipped if it would leave no hour.'
    ),
    'DROP_TWIN': (
        'When an hour is proposed, the remaining hours directly next to it that have exactly the same people '
        'are dropped and never proposed.'
    ),
}
CHOICES = {
    'AT_LEAST': 'On: An hour needs at least `quorum` people. Off: An hour needs more than `quorum` people.',
    'EARLY': (
        'On: A tie in score that nothing else settles goes to the earlier hour. Off: A tie in score that '
        'nothing else settles goes to the later hour.'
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
INPUTS = (
    '`free` is a non-empty list, in any order and possibly with repeats, of pairs of a capitalised name and '
    'an hour from 0 to 23, and `quorum` is a whole number of at least 1.'
)


def generate(rng, size):
    hours = range(9, 9 + min(9, size // 2 + 2))
    free = rng.sample([(person, hour) for person in ["Al", "Bo", "Cy"] for hour in hours], size)
    if size > 3 and rng.random() < 0.2:
        free[-1] = rng.choice(free[:-1])
    return {"free": free, "quorum": rng.choice([1, 1, 1, 1, 2])}


def generate_wide(rng, size):
    pool = "Maria Tom Yusuf Noor Pavel Zoe Christopher Ingrid Kofi Mei".split()
    quorum = rng.randint(1, min(6, 2 + size // 4))
    people = rng.sample(pool, quorum + rng.randint(1, 3))
    count = min(16, 2 + 2 * size // (quorum + 2))
    first = rng.choice([0, 22 - count, rng.randint(0, 22 - count), rng.randint(0, 22 - count)])
    free, group = [], []
    for hour in sorted(rng.sample(range(first, first + count + 2), count)):
        if not group or rng.random() < 0.7:
            group = rng.sample(people, rng.randint(max(1, quorum - 1), min(len(people), quorum + 2)))
        free += [(person, hour) for person in group]
    free += rng.sample(free, rng.choice([0, 0, 1, 2]))
    rng.shuffle(free)
    if rng.random() < 0.4:
        free.sort(key=lambda entry: people.index(entry[0]))
    return {"free": free, "quorum": quorum}
