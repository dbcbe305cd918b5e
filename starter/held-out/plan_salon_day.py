# A model wrote this function with switches, from examples/subjects.txt:200.
SUMMARY = (
    "Turns a hairdresser's list of steps into a day plan with one character per slot. In steps, a "
    'letter is one slot of work on the client of that letter: upper case applies colour, lower case is '
    "other work. A space is a break, written '-', and other characters are ignored. After colour, a "
    'client is not ready until wait further slots have passed. The steps are placed in order, each at '
    "the end of the plan, after as many idle slots '.' as its client needs to be ready. Returns the "
    'plan.'
)
RULES = {
    'BACKFILL': (
        'A lower-case step instead takes the earliest idle slot, whatever it was added for, that lies after '
        "its client's latest slot and at which the client is ready, if there is one."
    ),
    'SECOND_COAT': (
        'A colour step that directly follows the same character in steps, with nothing between them, not '
        'even an ignored character, does not wait for its client to be ready.'
    ),
    'SOAK': 'A client\'s waiting time is 1 longer for each earlier colour step of theirs.',
    'WASH_HANDS': (
        "If the plan ends in another client's colour slot when a step is to be placed at the end, after any "
        "added '-', one idle slot is added first; it counts towards any waiting."
    ),
    'BREAK_IN_GAP': (
        "A break takes the latest idle slot after the last '-' in the plan, if there is one, instead of a "
        'new slot.'
    ),
    'TIRED': (
        "Before a step is placed at the end, and before any idle slots for it, a '-' is added if the plan "
        'ends in 2 slots of work on one other client.'
    ),
}
CHOICES = {
    'COUNT_OWN': (
        'On: The colour slot itself counts as the first slot of the waiting time. Off: The waiting time '
        'starts after the colour slot.'
    ),
    'MERGE_BREAKS': (
        'On: A space directly after a space in steps, with not even an ignored character between them, is '
        'ignored. Off: Every space is a break.'
    ),
    'FINISH': (
        'On: At the end, idle slots are added until all clients are ready. Off: The plan ends with its last '
        'step.'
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
def generate(rng, size):
    steps = ""
    while len(steps) < size:
        char = rng.choice("AABBaabbcc  ")
        steps += char * rng.choice([1, 1, 2])
    return {"steps": steps[:size], "wait": rng.randint(2, 3)}
