# A model wrote this function with switches, from examples/subjects.txt:200.
SUMMARY = (
    "Turns a hairdresser's `steps` into a day plan with one character per slot. In `steps`, a letter is one "
    'slot of work on the client of that letter: upper case applies colour, and lower case is other work. '
    "Work is written as its letter. A space is normally a break, written '-', and other characters are "
    'ignored. After colour, a client is not ready until a waiting time has passed, normally `wait` slots. '
    "The steps are placed in order, normally each at the end of the plan, after as many idle slots '.' as "
    'its client needs to be ready. Returns the plan as a text.'
)
RULES = {
    'BACKFILL': (
        "A lower-case step takes the earliest idle slot that lies after all its client's slots and at which "
        'the client is ready, whatever that slot was added for. It goes at the end of the plan only if there '
        'is none.'
    ),
    'SECOND_COAT': (
        'A colour step that directly follows the same upper-case letter in `steps`, with not even an ignored '
        'character between them, does not wait for its client to be ready.'
    ),
    'SOAK': "A client's waiting time is 1 longer for each earlier colour step of theirs.",
    'WASH_HANDS': (
        "When work is to be placed at the end and the plan ends in another client's colour slot, one idle "
        "slot is added first, which counts towards any waiting. It is not added if another rule puts a '-' "
        'after that colour slot.'
    ),
    'BREAK_IN_GAP': (
        "If the plan has an idle slot with no '-' anywhere after it, a break from `steps` takes the latest "
        'idle slot and adds no new one.'
    ),
    'TIRED': (
        'When work is to be placed at the end and the plan ends in 2 slots of work on one other client, a '
        "'-' is added first. This comes before any idle slots are added for that work."
    ),
}
CHOICES = {
    'COUNT_OWN': (
        "On: A colour slot itself counts as the first slot of the client's waiting time. Off: A client's "
        'waiting time starts after the colour slot.'
    ),
    'MERGE_BREAKS': (
        'On: A space directly after a space in `steps`, with not even an ignored character between them, is '
        'ignored. Off: Every space in `steps` is a break.'
    ),
    'FINISH': (
        'On: After the last step, idle slots are added until all clients are ready. Off: No idle slots are '
        'added after the last step.'
    ),
    'LOWER': (
        'On: The finished plan is returned in lower case. Off: The finished plan keeps the case of the '
        'steps.'
    ),
}

def plan_salon_day(steps: str, wait: int) -> str:
    plan = []
    ready = {}
    for index, step in enumerate(steps):
        if step == " ":
            if MERGE_BREAKS:
                if index and steps[index - 1] == " ":
                    continue
            if BREAK_IN_GAP:
                idle = [i for i, slot in enumerate(plan) if slot == "." and "-" not in plan[i:]]
                if idle:
                    plan[idle[-1]] = "-"
                    continue
            plan.append("-")
        if not step.isalpha():
            continue
        client = step.lower()
        start = ready.get(client, 0)
        if BACKFILL:
            if step.islower() and "." in plan[start:]:
                slot = plan.index(".", start)
                plan[slot] = step
                ready[client] = slot + 1
                continue
        if SECOND_COAT:
            if step.isupper() and index and steps[index - 1] == step:
                start = 0
        if TIRED:
            if len(plan) >= 2 and plan[-1].isalpha() and plan[-2].lower() == plan[-1].lower() != client:
                plan.append("-")
        if WASH_HANDS:
            if plan and plan[-1].isupper() and plan[-1].lower() != client:
                plan.append(".")
        plan += ["."] * (start - len(plan)) + [step]
        ready[client] = len(plan)
        if step.isupper():
            ready[client] += max(0, wait - 1) if COUNT_OWN else wait
            if SOAK:
                ready[client] += plan.count(step) - 1
    if FINISH:
        plan += ["."] * (max(ready.values(), default=0) - len(plan))
    return "".join(plan).lower() if LOWER else "".join(plan)


# The generator of its calls.
INPUTS = (
    '`steps` is a text of English letters in either case, spaces and commas, any of which may repeat, that '
    'starts and ends with a letter, and `wait` is a whole number of at least 1.'
)


def draw(rng, size, clients, pauses):
    visits = {client: "" for client in clients}
    steps = ""
    client = rng.choice(clients)
    while len(steps) < size:
        if not visits[client]:
            visit = rng.choice(["Xx", "Xxx", "XXx", "XXxx", "xXx", "XxXx", "xx", "x"])
            visits[client] = visit.replace("x", client).replace("X", client.upper())
        if steps and rng.random() < 0.25:
            steps += rng.choice(pauses)
        steps += visits[client][0]
        visits[client] = visits[client][1:]
        if rng.random() < 0.6:
            client = rng.choice(clients)
    return steps


def generate(rng, size):
    steps = draw(rng, size, rng.sample("abc", rng.randint(2, 3)), [" ", " ", "  "])
    return {"steps": steps, "wait": rng.randint(2, 3)}


def generate_wide(rng, size):
    clients = rng.sample("defghjklmnoprstvwz", rng.randint(1, 6))
    steps = draw(rng, size, clients, [" ", " ", "  ", "   ", ",", ",", ", ", " , "])
    return {"steps": steps, "wait": rng.choice([1, 1, 2, 3, 4, 5, 6, 8, 12])}
