# A model wrote this function with switches, from examples/subjects.txt:23.
SUMMARY = (
    'Orders patients (name, unit, urgency), listed in order of arrival, for the beds that become free. '
    'For each bed the first window patients still waiting are considered, window being at least 1, and '
    'the one with the highest urgency gets it. Returns the names in the order served.'
)
RULES = {
    'AGEING': (
        'Each time a patient is served, everyone ahead of that patient in the queue, before it is '
        'rearranged, becomes 1 more urgent for good.'
    ),
    'ROTATE': (
        'Considered patients of the unit served last are set aside if another candidate remains, just '
        'before urgency decides.'
    ),
    'ONE_SKIP': (
        'A patient is overtaken each time someone standing behind them is served; a patient at the front '
        'who has been overtaken at least twice in all is served next, regardless of all else.'
    ),
    'PULL_MATE': (
        'After all other effects of serving a patient, the first waiting patient of the same unit moves to '
        'the front of the queue.'
    ),
    'EMERGENCY': (
        'A patient outside the window is considered too if more urgent by at least 2 than everyone inside '
        'it, counting urgency gained by waiting but no deduction for the unit, and before anyone is set '
        'aside.'
    ),
    'UNIT_LOAD': 'When urgency decides, a patient counts 1 less for each patient of that unit served so far.',
}
CHOICES = {
    'FRONT_TIES': (
        'On: Of equally urgent candidates the one nearest the front wins. Off: Of equally urgent candidates '
        'the one furthest back wins.'
    ),
    'PLUS_HEAD': (
        'On: The window counts the patients behind the front one, so it holds one more. Off: The window '
        'includes the front patient.'
    ),
    'CLOSE_UP': (
        'On: The queue closes up in order when a patient is served. Off: The patient at the front takes the '
        'place of a served patient who stood further back.'
    ),
    'LOW_URGENT': (
        'On: Given urgencies are negated at the start, so that a lower number is more urgent. Off: A higher '
        'given number is more urgent.'
    ),
}

def order_ward_admissions(patients: list[tuple[str, str, int]], window: int) -> list[str]:
    urgency = [-level if LOW_URGENT else level for _, _, level in patients]
    queue = list(range(len(patients)))
    served = []
    if ONE_SKIP:
        overtaken = [0 for _ in patients]
    while queue:
        options = queue[:window + 1] if PLUS_HEAD else queue[:window]
        if EMERGENCY:
            top = max(urgency[i] for i in options)
            options = options + [i for i in queue if urgency[i] >= top + 2]
        if ROTATE:
            if served:
                options = [i for i in options if patients[i][1] != patients[served[-1]][1]] or options
        scores = {i: urgency[i] for i in (options if FRONT_TIES else reversed(options))}
        if UNIT_LOAD:
            for i in scores:
                scores[i] -= sum(patients[j][1] == patients[i][1] for j in served)
        chosen = max(scores, key=scores.get)
        if ONE_SKIP:
            if overtaken[queue[0]] >= 2:
                chosen = queue[0]
            for i in queue[:queue.index(chosen)]:
                overtaken[i] += 1
        if AGEING:
            for i in queue[:queue.index(chosen)]:
                urgency[i] += 1
        if CLOSE_UP:
            queue.remove(chosen)
        else:
            queue[queue.index(chosen)] = queue[0]
            del queue[0]
        if PULL_MATE:
            mates = [i for i in queue if patients[i][1] == patients[chosen][1]]
            if mates:
                queue.remove(mates[0])
                queue.insert(0, mates[0])
        served.append(chosen)
    return [patients[i][0] for i in served]


# The generator of its calls.
def generate(rng, size):
    names = rng.sample("Ann Bo Cy Dee Eli Fay Gus Hal Ida Jo Kit Lu Max Ned Oz Pia Ray Sam Tia Uma".split(), size)
    units = rng.sample(["heart", "lung", "bone", "skin"], rng.randint(2, 3))
    return dict(patients=[(name, rng.choice(units), rng.choice([1, 2, 3, 3, 4, 5])) for name in names], window=rng.randint(2, 3))
