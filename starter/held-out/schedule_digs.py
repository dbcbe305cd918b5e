# A model wrote this function with switches, from examples/subjects.txt:179.
SUMMARY = (
    'Schedules the digging out of containers. stacks lists the stacks, each a text of one-letter '
    'containers from bottom to top. Requests (container, earliest minute) are handled one by one by a '
    'crane that is free from minute 0; a container that is not in any stack is skipped. Its topmost '
    'copy in the first stack that has it leaves the yard. Each container above it is moved, top first, '
    'onto the considered other stack with the fewest containers, or, if there is no other stack, put '
    'back in the same order. A job starts when the crane is free and the earliest minute has come, and '
    'lasts 1 minute plus 1 per container above. Returns (container, start, end) for each job, and the '
    'final stacks.'
)
RULES = {
    'PROTECT': (
        'Stacks holding a container that a waiting request asks for are not considered as destinations, '
        'unless all other stacks do; this is the first narrowing.'
    ),
    'NEAR': (
        'As the last narrowing, only stacks next to the dug stack are considered as destinations, if any '
        'such are still considered.'
    ),
    'TRAVEL': 'A job lasts 1 minute longer if its stack differs from that of the previous job.',
    'PRE_DIG': (
        "If the crane has to wait for a job's earliest minute and there are containers above, the job lasts "
        '1 minute less.'
    ),
    'ON_THE_WAY': (
        'After a job, the first waiting request for a container that the job had to move, if any, is moved '
        'up to be handled next.'
    ),
    'REST': 'After a job with at least 2 containers above, the crane is free only 1 minute after its end.',
}
CHOICES = {
    'LEFT_TIES': (
        'On: Of equally low destinations the first is taken. Off: Of equally low destinations the last is '
        'taken.'
    ),
    'BY_TIME': (
        'On: Requests are first sorted by earliest minute, in input order on ties. Off: Requests start in '
        'input order.'
    ),
    'TOGETHER': (
        "On: The destination found for a job's first moved container takes all the others too. Off: A "
        'destination is found afresh for each moved container.'
    ),
    'END_INCLUSIVE': (
        "On: The returned end is the job's last minute, start plus duration minus 1, which does not change "
        'when the crane is free. Off: The returned end is start plus duration.'
    ),
}

def schedule_digs(requests: list[tuple[str, int]], stacks: list[str]) -> tuple[list[tuple[str, int, int]], list[str]]:
    yard = list(stacks)
    waiting = sorted(requests, key=lambda request: request[1]) if BY_TIME else list(requests)
    jobs = []
    free = 0
    if TRAVEL:
        previous = None
    while waiting:
        container, earliest = waiting.pop(0)
        source = next((i for i, stack in enumerate(yard) if container in stack), None)
        if source is None:
            continue
        yard[source], _, above = yard[source].rpartition(container)
        if len(yard) == 1:
            yard[source] += above
        else:
            for moved in ([above[::-1]] if TOGETHER else above[::-1]):
                options = [i for i in range(len(yard)) if i != source]
                if PROTECT:
                    options = [i for i in options if not any(name in yard[i] for name, _ in waiting)] or options
                if NEAR:
                    options = [i for i in options if abs(i - source) == 1] or options
                yard[min(options, key=lambda i: (len(yard[i]), i if LEFT_TIES else -i))] += moved
        duration = 1 + len(above)
        if TRAVEL:
            if previous not in (None, source):
                duration += 1
            previous = source
        if PRE_DIG:
            if earliest > free and above:
                duration -= 1
        start = max(free, earliest)
        free = start + duration
        jobs.append((container, start, free - 1 if END_INCLUSIVE else free))
        if REST:
            if len(above) >= 2:
                free += 1
        if ON_THE_WAY:
            found = [i for i, (name, _) in enumerate(waiting) if name in above]
            if found:
                waiting.insert(0, waiting.pop(found[0]))
    return jobs, yard


# The generator of its calls.
def generate(rng, size):
    names = list("abcdefghijklmnopqrstuvwx"[:max(9, size + 4)])
    rng.shuffle(names)
    stacks = [""] * rng.choice([3, 4, 4])
    for name in names:
        stacks[rng.randrange(len(stacks))] += name
    requests = [(name, rng.randint(0, 2 * size)) for name in rng.sample(names + ["z", names[0]], size)]
    return {"requests": requests, "stacks": stacks}
