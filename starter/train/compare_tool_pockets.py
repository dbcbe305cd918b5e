# A model wrote this function with switches, from examples/subjects.txt:183.
SUMMARY = (
    'Compares the tools in a changer before and after a job. loaded lists the tool in each pocket (at '
    'least one pocket), numbered from 0; the job lists the tools called for. A tool that is in a pocket '
    'is used from the first such pocket. Any other tool replaces the tool in the considered pocket that '
    'was used longest ago, pockets not yet used being oldest. Returns the pocket used for each call, '
    "and for each pocket (final tool, relation): 'same' if it began with that tool, else 'moved' if the "
    "tool is in loaded, else 'new'."
)
RULES = {
    'LOOK_AHEAD': (
        'Pockets whose tool is called for in the next 2 calls are not considered, unless none would remain; '
        'this is the first narrowing.'
    ),
    'HOME': (
        'A missing tool that is in loaded goes to the first pocket it began in, if that is still considered '
        'after all narrowing; that pocket is then the only one in the pick by age.'
    ),
    'NEAR': (
        'After any look at coming calls, pockets more than 1 away in number from the pocket reported for '
        'the previous call, if there is one, are not considered, unless none would remain.'
    ),
    'SECOND_CHANCE': (
        'A call that finds its tool marks the pocket. A marked pocket picked by age, even as the only one '
        'considered, loses its mark and counts as used just now, and the pick is repeated among the same '
        'pockets until an unmarked one is picked.'
    ),
    'BUBBLE': (
        'At the end of a call that finds its tool in a pocket other than 0, the tool swaps pockets with the '
        'one before it, each taking its age (also its rank among unused pockets) and any mark along; the '
        'pocket reported is the one it was found in.'
    ),
    'PROBATION': (
        "A tool that is put in directly after another call that needed a replacement leaves its pocket's "
        'age unchanged.'
    ),
}
CHOICES = {
    'LOW_TIES': (
        'On: Among pockets not yet used, the lowest number is oldest. Off: Among pockets not yet used, the '
        'highest number is oldest.'
    ),
    'HIT_REFRESHES': (
        "On: A call that finds its tool counts as a use for the pocket's age. Off: A call that finds its "
        "tool leaves the pocket's age unchanged."
    ),
    'FROM_ONE': 'On: Reported pocket numbers are raised by 1. Off: Reported pocket numbers count from 0.',
    'IGNORE_CASE': (
        'On: Tools are put in lower case before anything else. Off: Tools keep their case, and case '
        'matters.'
    ),
}

def compare_tool_pockets(job: list[str], loaded: list[str]) -> tuple[list[int], list[tuple[str, str]]]:
    if IGNORE_CASE:
        job = [tool.lower() for tool in job]
        loaded = [tool.lower() for tool in loaded]
    pockets = list(loaded)
    ages = [i - len(loaded) if LOW_TIES else -1 - i for i in range(len(loaded))]
    used = []
    if SECOND_CHANCE:
        marked = [False] * len(loaded)
    if PROBATION:
        replaced = False
    for tool in job:
        if tool in pockets:
            pocket = pockets.index(tool)
            if HIT_REFRESHES:
                ages[pocket] = max(ages) + 1
            if SECOND_CHANCE:
                marked[pocket] = True
            if PROBATION:
                replaced = False
            if BUBBLE:
                if pocket:
                    pockets.insert(pocket - 1, pockets.pop(pocket))
                    ages.insert(pocket - 1, ages.pop(pocket))
                    if SECOND_CHANCE:
                        marked.insert(pocket - 1, marked.pop(pocket))
        else:
            options = list(range(len(pockets)))
            if LOOK_AHEAD:
                options = [i for i in options if pockets[i] not in job[len(used) + 1:][:2]] or options
            if NEAR:
                if used:
                    options = [i for i in options if abs(i - used[-1]) <= 1] or options
            if HOME:
                if tool in loaded and loaded.index(tool) in options:
                    options = [loaded.index(tool)]
            pocket = min(options, key=lambda i: ages[i])
            if SECOND_CHANCE:
                while marked[pocket]:
                    marked[pocket] = False
                    ages[pocket] = max(ages) + 1
                    pocket = min(options, key=lambda i: ages[i])
            pockets[pocket] = tool
            if PROBATION:
                if not replaced:
                    ages[pocket] = max(ages) + 1
                replaced = True
            else:
                ages[pocket] = max(ages) + 1
        used.append(pocket)
    relations = [(tool, "same" if tool == old else "moved" if tool in loaded else "new") for tool, old in zip(pockets, loaded)]
    return [pocket + 1 for pocket in used] if FROM_ONE else used, relations


# The generator of its calls.
def generate(rng, size):
    tools = ["tap", "saw", "bit", "mill", "bore", "ream"]
    job = [rng.choice(tools) for _ in range(size)]
    job = [tool.upper() if rng.random() < 0.05 else tool for tool in job]
    return {"job": job, "loaded": rng.sample(tools, rng.randint(3, 4))}
