# A model wrote this function with switches, from examples/subjects.txt:83.
SUMMARY = (
    "Checks a study `plan` character by character. Each letter is a course, and '/' ends a term. `passed` "
    'holds the letters of the courses passed so far, and `needs` maps a course to the letters of its '
    'prerequisites. A course is normally allowed if its prerequisites are met and its term has room, and is '
    'otherwise refused. A term normally has room while it holds fewer allowed courses than its limit, which '
    'is normally `limit`. Allowed courses count as passed once their term ends. Returns the plan with '
    'allowed courses and slashes copied, and each refused course replaced by a mark.'
)
RULES = {
    'NO_REPEAT': (
        'Before any other test, a course that is already passed, or already allowed in this term, is left '
        'out of the result. It is neither allowed nor refused, and has no other effect.'
    ),
    'COREQUISITE': 'A course allowed earlier in the same term counts as passed for prerequisites.',
    'WAIVER': (
        'The first course in the plan that would be refused only for its prerequisites, with exactly one of '
        'them missing, is allowed. This happens at most once in the whole plan.'
    ),
    'CARRY': (
        "A term's limit is `limit` plus 1 if the term directly before it, even an empty one, had fewer than "
        '`limit` allowed courses. Raises do not add up.'
    ),
    'PERSIST': (
        'A course that has been refused anywhere earlier in the plan is never refused for lack of room. '
        'When allowed, it still takes up room.'
    ),
    'PROBATION': (
        "A term's limit is 1 lower, but at least 1, if the term directly before it had a refused course. "
        'This is applied after any raise of the limit and lasts for that term only.'
    ),
}
CHOICES = {
    'ALL': (
        "On: A course's prerequisites are met when all of them are passed, or it has none. Off: A course's "
        'prerequisites are met when at least one of them is passed, or it has none.'
    ),
    'LOWER': (
        'On: The mark for a refused course is its letter in lower case. Off: The mark for a refused course '
        "is '?'."
    ),
    'UNLISTED': (
        'On: A course that is not a key of `needs` has no prerequisites. Off: A course that is not a key of '
        '`needs` is never allowed, whatever any other rule says.'
    ),
    'REFUSED_COUNT': (
        'On: A refused course takes up room in its term like an allowed one, but counts as allowed for '
        'nothing else. Off: A refused course takes up no room in its term.'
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
INPUTS = (
    "`plan` is a non-empty text of capital letters and '/', in which both may repeat, even side by side, "
    '`passed` is a text, possibly empty, of different capital letters, `needs` is a non-empty dict without '
    'cycles, which may lack letters of `plan`, from a capital letter to a text, possibly empty, of '
    'different capital letters, and `limit` is a whole number of at least 1.'
)


def generate(rng, size):
    courses = "ABCDEFG"
    needs = {
        course: "".join(sorted(rng.sample(courses[:index], min(index, rng.choice([0, 1, 1, 2])))))
        for index, course in enumerate(courses[:-1])
    }
    plan = ""
    while len(plan) < size:
        first = min(5, rng.randint(0, 1 + len(plan) // 2))
        term = courses[first:first + rng.choice([1, 2, 2, 3, 3])]
        plan += (term if rng.random() < 0.55 else "".join(rng.sample(courses, len(term)))) + "/"
    passed = "".join(sorted(rng.sample("ABC", rng.randint(0, 2))))
    return dict(plan=plan[:size], passed=passed, needs=needs, limit=rng.choice([1, 2, 2]))


def generate_wide(rng, size):
    limit = rng.randint(1, min(7, 3 + size // 4))
    courses = rng.sample("ABCDEFGHIJKLMNOPQRSTUVWXYZ", min(26, 5 + limit + size // 2))
    needs = {
        course: "".join(rng.sample(courses[:index], min(index, rng.choice([0, 0, 0, 1, 1, 2, 3, 4]))))
        for index, course in enumerate(courses) if rng.random() < 0.9
    }
    done = rng.randint(0, min(6, len(courses) // 2))
    waiting, terms = courses[done:], []
    while len("/".join(terms)) < size:
        term = ""
        for _ in range(rng.choice([0, max(1, limit - 1), limit, limit + 1, limit + 1, limit + 2])):
            fresh = waiting and rng.random() < 0.75
            term += waiting.pop(rng.randrange(min(3, len(waiting)))) if fresh else rng.choice(courses)
        terms.append(term)
    return dict(plan="/".join(terms), passed="".join(courses[:done]), needs=dict(sorted(needs.items())), limit=limit)
