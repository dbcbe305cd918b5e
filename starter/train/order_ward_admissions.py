# A model wrote this function with switches, from examples/subjects.txt:23.
SUMMARY = (
    'Orders `patients` (name, unit, urgency) for the beds that become free. They wait in a queue, at first in '
    'the order listed, and are served one at a time until nobody waits. For each bed, the patients considered '
    'are normally those in a window at the front of the queue, whose size is set by `window`. Normally the '
    'most urgent of them is served and leaves the queue. Returns the names in the order served.'
)
RULES = {
    'AGEING': (
        'Each time a patient is served, everyone ahead of that patient in the queue, before it is rearranged, '
        'becomes 1 more urgent. The gain lasts and counts for all purposes.'
    ),
    'ROTATE': (
        'Just before urgency decides, considered patients of the same unit as the patient served last are set '
        'aside, unless nobody would be left.'
    ),
    'ONE_SKIP': (
        'A patient is overtaken each time someone standing behind them is served. A patient at the front who '
        'has been overtaken at least twice in all is served next, regardless of all else.'
    ),
    'PULL_MATE': (
        'After all other effects of serving a patient, the first waiting patient of the same unit moves to '
        'the front of the queue.'
    ),
    'EMERGENCY': (
        'A patient outside the window is considered if they are more urgent by at least 2 than everyone '
        'inside it. This is settled before any rule narrows the patients considered.'
    ),
    'UNIT_LOAD': (
        'In the final comparison of the patients considered, and nowhere else, a patient counts as 1 less '
        'urgent for each patient of their unit served so far.'
    ),
}
CHOICES = {
    'FRONT_TIES': (
        'On: Of equally urgent considered patients, the one nearest the front is served. Off: Of equally '
        'urgent considered patients, the one furthest back is served.'
    ),
    'PLUS_HEAD': (
        'On: The window holds the first `window` + 1 waiting patients. Off: The window holds the first '
        '`window` waiting patients.'
    ),
    'CLOSE_UP': (
        'On: The queue closes up in order when a patient is served. Off: When a patient behind the front is '
        "served, the patient at the front moves into the served patient's place."
    ),
    'LOW_URGENT': (
        'On: A lower given urgency is more urgent, as if all urgencies were negated at the start. Off: A '
        'higher given urgency is more urgent.'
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
INPUTS = (
    '`patients` is a non-empty list of triples of a capitalised name that does not repeat, a lower-case word '
    'and a whole number of at least 0, and `window` is a whole number of at least 1.'
)


def generate(rng, size):
    names = rng.sample("Ann Bo Cy Dee Eli Fay Gus Hal Ida Jo Kit Lu Max Ned Oz Pia Ray Sam Tia Uma".split(), size)
    units = rng.sample(["heart", "lung", "bone", "skin"], rng.randint(2, 3))
    patients = [(name, rng.choice(units), rng.choice([1, 2, 3, 3, 4, 5])) for name in names]
    return dict(patients=patients, window=rng.randint(2, 3))


def generate_wide(rng, size):
    names = (
        "Maria Tom Yusuf Noor Pavel Zoe Christopher Ingrid Kofi Mei Omar Lena Raj Sofia Hugo Amara Finn Leah Nils "
        "Priya Diego Hana Oscar Ruth Ivan Nadia Theo Wanda Emil Carla Jonas Bea"
    ).split()
    units = "stroke renal burns trauma maternity oncology eye neurology surgery".split()
    units = rng.sample(units, rng.randint(1, 6))
    low, high = rng.choice([(0, 3), (0, 6), (1, 10), (1, 10), (5, 12), (10, 20), (40, 60)])
    patients = [(name, rng.choice(units), rng.randint(low, high)) for name in rng.sample(names, size)]
    return dict(patients=patients, window=rng.randint(1, min(12, 2 + size // 2)))
