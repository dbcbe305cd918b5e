# A model wrote this function with switches, from examples/subjects.txt:83.
SUMMARY = (
    "Checks a study plan, a text in which each letter is a course and '/' ends a term, character by "
    'character. passed lists the courses passed so far, and needs maps a course to the letters of its '
    'prerequisites. A course is allowed if its prerequisites are met and its term holds fewer than '
    'limit allowed courses; allowed courses count as passed once their term ends. Returns the plan with '
    'allowed courses and slashes copied, and each refused course replaced by a mark.'
)
RULES = {
    'NO_REPEAT': (
        'A course that is already passed or allowed in this term is left out of the result and has no other '
        'effect.'
    ),
    'COREQUISITE': 'A course allowed earlier in the same term counts as passed for prerequisites.',
    'WAIVER': (
        'Once per call, the first course that would be refused only for its prerequisites, with exactly one '
        'distinct prerequisite missing, is allowed.'
    ),
    'CARRY': (
        "A term's limit is the given limit plus 1 if the term directly before it, even an empty one, had "
        'fewer allowed courses than the given limit; raises do not add up.'
    ),
    'PERSIST': (
        'A course that has been refused anywhere earlier in the plan always passes the test of room, though '
        'it still takes up room when allowed.'
    ),
    'PROBATION': (
        "A term's limit is 1 lower, but at least 1, if the term directly before it had a refused course; "
        'this is applied after any raise and lasts for that term only.'
    ),
}
CHOICES = {
    'ALL': (
        'On: Prerequisites are met when all of them are passed. Off: Prerequisites are met when there are '
        'none or at least one is passed.'
    ),
    'LOWER': (
        'On: The mark for a refused course is its letter in lower case. Off: The mark for a refused course '
        "is '?'."
    ),
    'UNLISTED': (
        'On: A course that is not in needs has no prerequisites. Off: A course that is not in needs is '
        'always refused.'
    ),
    'REFUSED_COUNT': (
        'On: Refused courses also take up room in their term, as if allowed, but only for the test of room. '
        'Off: Refused courses take up no room.'
    ),
}

def check_study_plan(plan: str, passed: str, needs: dict[str, str], limit: int) -> str:
    done = set(passed)
    term = []
    used = 0
    room = limit
    result = ""
    if WAIVER:
        waived = False
    if PERSIST:
        refused = set()
    if PROBATION:
        slipped = False
    for char in plan:
        if char == "/":
            if CARRY or PROBATION:
                room = limit
            if CARRY:
                if len(term) < limit:
                    room += 1
            if PROBATION:
                if slipped:
                    room = max(1, room - 1)
                slipped = False
            done.update(term)
            term, used = [], 0
            result += char
            continue
        if NO_REPEAT:
            if char in done or char in term:
                continue
        required = set(needs.get(char, ""))
        missing = required - done
        if COREQUISITE:
            missing -= set(term)
        met = not missing if ALL else not required or missing != required
        possible = used < room
        if PERSIST:
            if char in refused:
                possible = True
        if not UNLISTED:
            possible = possible and char in needs
        if WAIVER:
            if possible and not met and len(missing) == 1 and not waived:
                met = waived = True
        if possible and met:
            term.append(char)
            used += 1
            result += char
        else:
            result += char.lower() if LOWER else "?"
            if REFUSED_COUNT:
                used += 1
            if PERSIST:
                refused.add(char)
            if PROBATION:
                slipped = True
    return result


# The generator of its calls.
def generate(rng, size):
    courses = "ABCDEFG"
    needs = {course: "".join(sorted(rng.sample(courses[:index], min(index, rng.choice([0, 0, 1, 1, 2]))))) for index, course in enumerate(courses[:-1])}
    plan = ""
    for _ in range(size):
        plan += "/" if plan and plan[-1] != "/" and rng.random() < 0.28 else rng.choice(courses)
    return dict(plan=plan, passed="".join(sorted(rng.sample("ABC", rng.randint(0, 2)))), needs=needs, limit=rng.choice([1, 2, 2]))
