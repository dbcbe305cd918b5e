# A model wrote this function with switches, from examples/subjects.txt:22.
SUMMARY = (
    "Audits the `calls` of a vet's waiting room, which are names in order. `patients` lists (name, species, "
    'urgency) in order of arrival; all wait from the start, and of a repeated name only the first entry '
    "counts. A call has the fault 'absent' if the name is not waiting. Any other call normally has the "
    "fault 'urgency' if a waiting patient is more urgent than the called one by too much, judged by "
    "`margin`, and the fault 'order' if a waiting patient of equal urgency arrived earlier. A called "
    'patient normally leaves the room. Returns (name, fault) for each call that is reported as faulty, with '
    'one fault per call.'
)
RULES = {
    'AGEING': (
        'When a patient leaves, each waiting patient who arrived before that patient becomes more urgent by '
        '1, whichever way the scale runs.'
    ),
    'SAME_SPECIES': (
        "A call never has the fault 'order' if its patient has the species of the patient who left most "
        'recently.'
    ),
    'PARDON': (
        'A call of a waiting patient counts as correct and is not reported if the call directly before it '
        "was reported, even as 'absent'."
    ),
    'OWN_QUEUE': "Only waiting patients of the same species as the called one can cause the fault 'urgency'.",
    'ONE_COMPLAINT': (
        "When 'urgency' or 'order' is reported, the waiting patients who caused the reported fault can "
        'never cause either fault again, even if they leave and come back.'
    ),
    'RETURN': (
        "A patient who has left and is called again is reported as 'absent', and then waits again as the "
        'latest arrival, with the urgency given in `patients`.'
    ),
}
CHOICES = {
    'AT_MARGIN': (
        'On: Being more urgent by `margin` or more, and by at least 1, is too much. Off: Only being more '
        'urgent by more than `margin` is too much.'
    ),
    'URGENCY_FIRST': (
        "On: A call with both the faults 'urgency' and 'order' is reported as 'urgency'. Off: A call with "
        "both the faults 'urgency' and 'order' is reported as 'order'."
    ),
    'FAULT_STAYS': (
        'On: A waiting patient whose call is reported stays waiting, in the same place. Off: A waiting '
        'patient who is called leaves even if the call is reported.'
    ),
    'HIGH_URGENT': (
        'On: A higher urgency number means more urgent. Off: A lower urgency number means more urgent.'
    ),
}

def audit_waiting_room_calls(calls: list[str], patients: list[tuple[str, str, int]], margin: int) -> list[tuple[str, str]]:
    known = {}
    for name, species, urgency in patients:
        known.setdefault(name, (species, urgency if HIGH_URGENT else -urgency))
    waiting = {name: urgency for name, (_, urgency) in known.items()}
    faults = []
    if SAME_SPECIES:
        last_species = None
    if PARDON:
        reported = False
    if ONE_COMPLAINT:
        heard = set()
    for name in calls:
        if name not in waiting:
            faults.append((name, "absent"))
            if RETURN:
                if name in known:
                    waiting[name] = known[name][1]
            if PARDON:
                reported = True
            continue
        earlier = list(waiting)[:list(waiting).index(name)]
        urgent = [other for other in waiting if (waiting[other] - waiting[name] >= max(1, margin) if AT_MARGIN else waiting[other] - waiting[name] > max(0, margin))]
        skipped = [other for other in earlier if waiting[other] == waiting[name]]
        if OWN_QUEUE:
            urgent = [other for other in urgent if known[other][0] == known[name][0]]
        if SAME_SPECIES:
            if known[name][0] == last_species:
                skipped = []
        if ONE_COMPLAINT:
            urgent = [other for other in urgent if other not in heard]
            skipped = [other for other in skipped if other not in heard]
        if PARDON:
            if reported:
                urgent = skipped = []
            reported = bool(urgent or skipped)
        if urgent or skipped:
            if URGENCY_FIRST:
                fault = "urgency" if urgent else "order"
            else:
                fault = "order" if skipped else "urgency"
            faults.append((name, fault))
            if ONE_COMPLAINT:
                heard.update(urgent if fault == "urgency" else skipped)
            if FAULT_STAYS:
                continue
        del waiting[name]
        if AGEING:
            for other in earlier:
                waiting[other] += 1
        if SAME_SPECIES:
            last_species = known[name][0]
    return faults


# The generator of its calls.
INPUTS = (
    '`calls` is a non-empty list of capitalised names, which may repeat or be missing from `patients`, '
    '`patients` is a non-empty list of (capitalised name, lower-case word, whole number of at least 0) in '
    'which names may repeat, and `margin` is a whole number of at least 0.'
)


def generate(rng, size):
    names = rng.sample(["Rex", "Tom", "Bo", "Kit", "Max", "Pip", "Lu", "Zed"], min(8, 4 + size // 3))
    patients = [(name, rng.choice(["cat", "dog"]), rng.choice([1, 2, 2, 2, 3, 4])) for name in names]
    fresh = rng.sample(names, len(names))
    calls = [fresh.pop() if fresh and rng.random() < 0.7 else rng.choice(names + ["Ivy"]) for _ in range(size)]
    return dict(calls=calls, patients=patients, margin=rng.choice([1, 1, 2]))


def generate_wide(rng, size):
    pool = "Bella Charlie Luna Milo Daisy Oscar Whiskers Coco Pepper Nala Biscuit Rocky Willow Ziggy Olive Thor".split()
    names = rng.sample(pool, rng.randint(1 + size // 4, min(len(pool), 5 + size // 2)))
    species = ["rabbit", "parrot", "hamster", "ferret", "tortoise", "dog", "lizard", "chinchilla", "cat"]
    species = rng.sample(species, rng.randint(2, 4))
    margin = rng.choice([0, 1, 2, 3, 3, 4, 5, 10, 20])
    low = rng.choice([0, 0, 1, rng.randint(2, 5 + 2 * margin)])
    levels = [low, low + 1, low + margin, low + margin, low + margin, low + margin + 1, low + 2 * margin + 1]
    arrivals = names + ([rng.choice(names)] if rng.random() < 0.25 else [])
    patients = [(name, rng.choice(species), rng.choice(levels)) for name in arrivals]
    fresh = rng.sample(names, len(names))
    calls = [fresh.pop() if fresh and rng.random() < 0.7 else rng.choice(names * 4 + pool) for _ in range(size)]
    return dict(calls=calls, patients=patients, margin=margin)
