# A model wrote this function with switches, from examples/subjects.txt:183.
SUMMARY = (
    'Compares the tools in a changer before and after a job. `loaded` lists the tool in each pocket at the '
    'start, in order of pocket number, and `job` lists the tools called for. A call finds its tool in the '
    'first pocket that holds it. A missing tool replaces the tool in one of the considered pockets, '
    'normally all of them. That pocket is picked by age: the one used longest ago is oldest and is taken, '
    'and pockets not yet used are older than all others. A replacement normally counts as a use. Returns a '
    'list of the pocket of each call, and a list of (final tool, relation) for each pocket. The relation is '
    "'same' if the pocket began with that tool, else 'moved' if the tool is in `loaded`, else 'new'."
)
RULES = {
    'LOOK_AHEAD': (
        'For a missing tool, pockets whose tool is called for in the next 2 calls are not considered, '
        'unless none would remain. This comes before any other rule narrows the pockets.'
    ),
    'HOME': (
        'For a missing tool that is in `loaded`, only the first pocket it began in is considered, if no '
        'other rule has ruled that pocket out. This is the last narrowing before the pick by age.'
    ),
    'NEAR': (
        'For a missing tool, pockets more than 1 away in number from the pocket of the previous call, if '
        'there is one, are not considered. This is skipped if none of the pockets still considered would '
        'remain.'
    ),
    'SECOND_CHANCE': (
        'A call that finds its tool marks the pocket. A marked pocket that is picked by age, even as the '
        'only one considered, loses its mark and counts as used just now. The pick is repeated among the '
        'same pockets until an unmarked one is picked.'
    ),
    'BUBBLE': (
        'At the end of a call that finds its tool in any pocket but the first, the tool swaps places with '
        "the tool in the pocket before. Each takes along its pocket's age, its rank among unused pockets "
        'and anything else that a rule has noted for the pocket. The pocket of the call is still the one '
        'where the tool was found.'
    ),
    'PROBATION': (
        "A replacement leaves its pocket's age unchanged if the call directly before also needed a "
        'replacement.'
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
    'FROM_ONE': 'On: Reported pocket numbers count from 1. Off: Reported pocket numbers count from 0.',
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
INPUTS = (
    '`job` and `loaded` are non-empty lists of tool names, which are words made of letters in any case and '
    'may repeat in either list.'
)


def generate(rng, size):
    tools = ["tap", "saw", "bit", "mill", "bore", "ream"]
    job = [rng.choice(tools) for _ in range(size)]
    job = [tool.upper() if rng.random() < 0.05 else tool for tool in job]
    return {"job": job, "loaded": rng.sample(tools, rng.randint(3, 4))}


def generate_wide(rng, size):
    tools = ["drill", "chamfer", "probe", "facemill", "reamer", "countersink", "broach", "burr", "engraver", "knurl"]
    count = rng.choice([1, 2, 3, 4, 5, 5, 6, 7, 8, 10])
    tools = rng.sample(tools + ["slitter", "hone", "endmill", "cutter"], count + rng.randint(1, 4))
    loaded = tools[:count]
    if rng.random() < 0.2:
        loaded[-1] = rng.choice(loaded)
    job = [rng.choice(tools + tools[count:]) for _ in range(size)]
    job = [rng.choice([tool] * 24 + [tool.title(), tool.upper()]) for tool in job]
    return {"job": job, "loaded": [rng.choice([tool] * 24 + [tool.title(), tool.upper()]) for tool in loaded]}
