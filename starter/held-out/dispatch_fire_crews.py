# A model wrote this function with switches, from examples/subjects.txt:187.
SUMMARY = (
    'Sends crews, numbered from 0 and all free at time 0, to incidents (time, crews wanted, duration), '
    'handled by time. An incident takes crews that are free at its time, and they are busy for its '
    'duration from then. Returns (time, crews sent in order of picking) for each incident in the order '
    'handled, with an empty list if none is sent.'
)
RULES = {
    'REST': 'A crew sent to an incident with a duration above 2 is busy for 1 longer.',
    'RESERVE': (
        'An incident that wants more than one crew cannot use the last of the free crews in picking order, '
        'if more than one is free.'
    ),
    'ESCALATE': (
        'An incident handled directly after one that got no crew wants 1 crew less, but at least 1; this '
        'comes after the incidents are sorted and before any other rule looks at it.'
    ),
    'RECALL': (
        'If no crew is free, the crews that become free exactly 1 later count as free; if sent, they are '
        "busy from the incident's time as usual."
    ),
    'SLOW': (
        'If an incident gets exactly one crew and the incident handled directly before it has the same '
        'time, whether or not that got any crew, the crew is busy for 1 longer, on top of any other '
        'extension.'
    ),
    'TIRED': (
        'Crews that have been sent at least 2 times more than the least-sent of all crews, busy or free, '
        'move to the end of the picking order, otherwise keeping it; this comes before any crew is held in '
        'reserve.'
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
        'On: An incident that wants more crews than it can use takes all those. Off: An incident that wants '
        'more crews than it can use gets none.'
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
def generate(rng, size):
    time = rng.randint(0, 3)
    incidents = []
    for _ in range(size):
        time += rng.choice([0, 0, 1, 1, 2, 3])
        incidents.append((time, rng.choice([1, 1, 1, 2, 2, 3]), rng.choice([1, 1, 2, 2, 3, 6])))
    return dict(incidents=incidents, crews=rng.choice([3, 3, 4]))
