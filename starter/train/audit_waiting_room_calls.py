# A model wrote this function with switches, from examples/subjects.txt:22.
SUMMARY = (
    "Audits the calls of a vet's waiting room, given as names in order, against patients (name, "
    "species, urgency) in arrival order; of a repeated name the first entry counts. A call is 'absent' "
    "if the name is not waiting, else 'urgency' if a waiting patient is more urgent by too much, judged "
    "by margin, and 'order' if a waiting patient of equal urgency arrived earlier. A called patient "
    'leaves the room. Returns (name, first broken rule) for each faulty call.'
)
RULES = {
    'AGEING': (
        'When a patient leaves, each waiting patient who arrived earlier becomes 1 step more urgent, '
        'whichever way the scale runs.'
    ),
    'SAME_SPECIES': (
        "A call breaks no 'order' rule if its patient has the species of the patient who left most "
        'recently.'
    ),
    'PARDON': (
        'A call of a waiting patient counts as correct and is not reported if the call directly before it '
        "was reported, even as 'absent'."
    ),
    'OWN_QUEUE': 'Only patients of the same species count for the \'urgency\' rule.',
    'ONE_COMPLAINT': (
        "When 'urgency' or 'order' is reported, all waiting patients who caused that reported kind of fault "
        'never cause either kind again, even if they leave and return.'
    ),
    'RETURN': (
        'A patient who has left and is called again is reported as absent, and then waits again as the '
        'latest arrival with the original urgency.'
    ),
}
CHOICES = {
    'AT_MARGIN': (
        'On: Being more urgent by margin or more, and by at least 1, is too much. Off: Only being more '
        'urgent by more than margin is too much.'
    ),
    'URGENCY_FIRST': (
        "On: If both are broken, 'urgency' is reported. Off: If both are broken, 'order' is reported."
    ),
    'FAULT_STAYS': (
        'On: A patient whose call is reported stays waiting. Off: A patient leaves even if the call is '
        'reported.'
    ),
    'HIGH_URGENT': 'On: A higher number means more urgent. Off: A lower number means more urgent.',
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
def generate(rng, size):
    names = rng.sample(["Rex", "Tom", "Bo", "Kit", "Max", "Pip", "Lu", "Zed"], min(8, 4 + size // 3))
    patients = [(name, rng.choice(["cat", "dog"]), rng.choice([1, 2, 2, 2, 3, 4])) for name in names]
    fresh = rng.sample(names, len(names))
    calls = [fresh.pop() if fresh and rng.random() < 0.7 else rng.choice(names + ["Ivy"]) for _ in range(size)]
    return dict(calls=calls, patients=patients, margin=rng.choice([1, 1, 2]))
