# A model wrote this function with switches, from examples/subjects.txt:179.
SUMMARY = (
    'Schedules the digging out of containers. Each of the `stacks` is a text of one-letter containers from '
    'bottom to top. A crane that is free from minute 0 handles the `requests` (container, earliest minute) '
    "one by one, and skips any whose container is in no stack. A job takes the container's topmost copy in "
    'the first stack that has it out of the yard. The containers above it are moved, top first, each onto a '
    'destination, normally the other stack with the fewest containers. If there is no other stack, they are '
    'put back in the same order. A job starts when the crane is free and the earliest minute has come, and '
    'normally lasts 1 minute plus 1 per container above. Returns (container, start, end) for each job in the '
    'order handled, and the final stacks.'
)
RULES = {
    'PROTECT': (
        'A stack is ruled out as a destination if it holds a container that a request not yet handled asks '
        'for, unless that rules out every destination. This comes before any other rule narrows the '
        'destinations.'
    ),
    'NEAR': (
        'Of the destinations that no other rule has ruled out, only the stacks directly next to the dug '
        'stack may be used, if any of them is left.'
    ),
    'TRAVEL': 'A job lasts 1 minute longer if there was a previous job and it dug in a different stack.',
    'PRE_DIG': (
        'A job lasts 1 minute less if the crane has to wait for its earliest minute and there are containers '
        'above the requested one.'
    ),
    'ON_THE_WAY': (
        'After a job, the first request not yet handled that asks for a container that lay above the dug '
        'one, if any, is moved up to be handled next.'
    ),
    'REST': (
        'After a job with at least 2 containers above the requested one, the crane rests for 1 minute before '
        'it is free. The rest is no part of the job.'
    ),
}
CHOICES = {
    'LEFT_TIES': (
        'On: Of destinations with equally few containers, the first in `stacks` is taken. Off: Of '
        'destinations with equally few containers, the last in `stacks` is taken.'
    ),
    'BY_TIME': (
        'On: The requests start out sorted by earliest minute, in the given order on ties. Off: The requests '
        'start out in the given order.'
    ),
    'TOGETHER': (
        'On: All containers that a job moves go to the destination found for the first of them. Off: A '
        'destination is found afresh for each moved container.'
    ),
    'END_INCLUSIVE': (
        "On: A job's returned end is its start plus its duration minus 1, which does not change when the "
        "crane is free. Off: A job's returned end is its start plus its duration."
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
INPUTS = (
    '`requests` is a non-empty, unsorted list of pairs of one lower-case letter, which may repeat or be in '
    'no stack, and a whole number of at least 0, and `stacks` is a non-empty list of texts of lower-case '
    'letters, which may be empty and in which letters may repeat.'
)


def generate(rng, size):
    names = list("abcdefghijklmnopqrstuvwx"[:max(9, size + 4)])
    rng.shuffle(names)
    stacks = [""] * rng.choice([3, 4, 4])
    for name in names:
        stacks[rng.randrange(len(stacks))] += name
    requests = [(name, rng.randint(0, 2 * size)) for name in rng.sample(names + ["z", names[0]], size)]
    return {"requests": requests, "stacks": stacks}


def generate_wide(rng, size):
    letters = rng.sample("abcdefghijklmnopqrstuvwxyz", min(26, size + rng.randint(4, 16)))
    containers = letters[1:] + rng.choices(letters[1:5], k=rng.choice([0, 1, 3, 4 + size // 2]))
    rng.shuffle(containers)
    stacks = [""] * rng.choice([1, 2, 3, 4, 5, 5, 6, 7, 9])
    for name in containers:
        stacks[rng.randrange(len(stacks))] += name
    first = rng.choice([0, 0, 0, 60, 480])
    last = first + size * rng.choice([1, 2, 4, 8])
    names = rng.sample(containers + letters[:2] + rng.choices(letters, k=size // 4), size)
    return {"requests": [(name, rng.randint(first, last)) for name in names], "stacks": stacks}
