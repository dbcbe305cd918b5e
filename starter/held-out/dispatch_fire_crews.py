# A model wrote this function with switches, from examples/subjects.txt:187.
SUMMARY = (
    'Sends crews to `incidents` (time, crews wanted, duration), which are handled in order of time. '
    'There are `crews` crews, numbered from 0, and all become free at time 0. For each incident the '
    'crews that are free at its time are put in a picking order, and it normally takes as many as it '
    "wants from the front. The crews sent are normally busy until the incident's time plus its duration, "
    'and are free from that time on. Returns (time, crews sent in picking order) for each incident in '
    'the order handled, with an empty list if none is sent.'
)
RULES = {
    'REST': 'A crew sent to an incident with a duration above 2 is busy for 1 longer.',
    'RESERVE': (
        'An incident that wants more than one crew cannot use the last crew in the final picking order, if '
        'more than one crew is free.'
    ),
    'ESCALATE': (
        'An incident handled directly after one that got no crew wants 1 crew less, but at least 1. This '
        'comes after the incidents are sorted and before any other rule looks at the number wanted.'
    ),
    'RECALL': (
        'If no crew is free for an incident, the crews that become free exactly 1 later count as free. If '
        "sent, they are busy from the incident's time as usual."
    ),
    'SLOW': (
        'If an incident gets exactly one crew and the incident handled directly before it has the same time, '
        'the crew is busy for 1 longer. This adds to any other extension, and the earlier incident need not '
        'have got a crew.'
    ),
    'TIRED': (
        'Crews that have been sent at least 2 times more than the least-sent crew, busy or free, move to the '
        'end of the picking order. They keep their order among themselves, and they move before any crew is '
        'held back or sent.'
    ),
}
CHOICES = {
    'LONGEST_IDLE': (
        'On: Free crews are picked from the earliest time of becoming free to the latest. Off: Free crews '
        'are picked from the latest time of becoming free to the earliest.'
    ),
    'LOW': (
        'On: Of crews that became free together the lower number is picked first. Off: Of crews that became '
        'free together the higher number is picked first.'
    ),
    'PARTIAL': (
        'On: An incident that wants more crews than it can use takes all the crews that it can use. Off: An '
        'incident that wants more crews than it can use gets none.'
    ),
    'BIG_FIRST': (
        'On: Of incidents at the same time the one that wants more crews comes first, in input order on '
        'ties. Off: Incidents at the same time are handled in input order.'
    ),
}

def dispatch_fire_crews(incidents: list[tuple[int, int, int]], crews: int) -> list[tuple[int, list[int]]]:
    free_at = [0] * crews
    log = []
    for time, wanted, duration in sorted(incidents, key=lambda incident: (incident[0], -incident[1]) if BIG_FIRST else incident[0]):
        if ESCALATE:
            if log and not log[-1][1]:
                wanted = max(1, wanted - 1)
        free = [crew for crew in range(crews) if free_at[crew] <= time]
        if RECALL:
            free = free or [crew for crew in range(crews) if free_at[crew] == time + 1]
        free.sort(key=lambda crew: (free_at[crew] if LONGEST_IDLE else -free_at[crew], crew if LOW else -crew))
        if TIRED:
            jobs = [sum(crew in sent for _, sent in log) for crew in range(crews)]
            free.sort(key=lambda crew: jobs[crew] - min(jobs) >= 2)
        if RESERVE:
            if wanted > 1 and len(free) > 1:
                free.pop()
        sent = free[:wanted]
        if not PARTIAL:
            if len(sent) < wanted:
                sent = []
        until = time + duration
        if REST:
            if duration > 2:
                until += 1
        if SLOW:
            if len(sent) == 1 and log and log[-1][0] == time:
                until += 1
        for crew in sent:
            free_at[crew] = until
        log.append((time, sent))
    return log


# The generator of its calls.
INPUTS = (
    '`incidents` is a non-empty list, not always sorted, of triples of whole numbers, the first at least '
    '0, with repeats allowed, and the other two at least 1, and `crews` is a whole number of at least 1 '
    'that the second number may exceed.'
)


def generate(rng, size):
    time = rng.randint(0, 3)
    incidents = []
    for _ in range(size):
        time += rng.choice([0, 0, 1, 1, 2, 3])
        incidents.append((time, rng.choice([1, 1, 1, 2, 2, 3]), rng.choice([1, 1, 2, 2, 3, 6])))
    return dict(incidents=incidents, crews=rng.choice([3, 3, 4]))


def generate_wide(rng, size):
    crews = rng.choice([1, 2, 3, 5, 5, 6, 7, 9, 12])
    pace = rng.choice([1, 1, 2, 4, 10])
    time = rng.choice([0, rng.randint(1, 20), rng.randint(20, 600)])
    incidents = []
    for _ in range(size):
        wanted = rng.choice([1, 1, 2, rng.randint(1, crews // 2 + 1), rng.randint(1, crews + 1)])
        incidents.append((time, wanted, rng.choice([1, 2, pace, pace + 1, 2 * pace, 3 * pace + 1, 8 * pace])))
        time += rng.choice([0, 0, 1, pace, pace, 2 * pace, 3 * pace])
    if rng.random() < 0.3:
        rng.shuffle(incidents)
    return dict(incidents=incidents, crews=crews)
