# A model wrote this function with switches, from examples/subjects.txt:141.
SUMMARY = (
    "Checks an editor's history of `steps` (user, action). An 'edit' normally puts an entry, owned by its "
    "user, on the undo stack and empties the redo stack. An 'undo' moves the top entry of the undo stack to "
    "the redo stack, and a 'redo' moves the top entry of the redo stack back. An undo or redo breaks the "
    "check 'empty' if the stack it takes from is empty, and 'foreign' if the top entry there is another "
    "user's. An edit normally breaks 'full' if the entries that count have reached `depth`. A step that "
    'breaks a check is normally refused and not carried out, and any other is accepted. A refused step '
    'gives a report (step index, reason), where the reason is the alphabetically first check broken. '
    'Returns a list of reports in step order, and a list of the owners of the entries on the final undo '
    'stack.'
)
RULES = {
    'GROUP': (
        'An edit directly after an accepted edit of the same user adds nothing to the undo stack and cannot '
        "break 'full'. It can still break other checks and, if accepted, affects the redo stack like any "
        'edit.'
    ),
    'CLOBBER': "An edit breaks the check 'clobber' if the top entry of the redo stack is another user's.",
    'COOL_DOWN': (
        "A step breaks the check 'cooling' if the step directly before it was the same user's and was "
        "refused with a reason other than 'cooling'. This holds whether or not that earlier report is "
        'returned.'
    ),
    'PARDON': (
        "Once per user, a step that breaks only 'foreign' is accepted, and the moved entry becomes that "
        "user's."
    ),
    'KEEP_OTHERS': 'An accepted edit removes only its own user\'s entries from the redo stack.',
    'EVICT': (
        "An edit that is refused with the reason 'full' still drops the bottom entry of the undo stack, if "
        'any.'
    ),
}
CHOICES = {
    'COUNT_REDO': (
        "On: For 'full', the entries of both stacks count towards `depth`. Off: For 'full', only the "
        'entries of the undo stack count towards `depth`.'
    ),
    'FROM_ONE': 'On: Reported step indexes count from 1. Off: Reported step indexes count from 0.',
    'SKIP_REPEAT': (
        'On: A report with the same reason as the report before it is left out of the result, but its step '
        'is still refused, with all effects. Off: All reports are returned.'
    ),
    'TOP_FIRST': (
        'On: The owners are listed from the top of the undo stack to the bottom. Off: The owners are listed '
        'from the bottom of the undo stack to the top.'
    ),
}

from typing import Literal


def check_history(steps: list[tuple[str, Literal["edit", "undo", "redo"]]], depth: int) -> tuple[list[tuple[int, str]], list[str]]:
    undo, redo = [], []
    reports = []
    if PARDON:
        pardoned = set()
    for index, (user, action) in enumerate(steps):
        broken = []
        if GROUP:
            joins = index > 0 and tuple(steps[index - 1]) == (user, "edit") and not (reports and reports[-1][0] == index - 1)
        if action == "edit":
            if (len(undo) + len(redo) if COUNT_REDO else len(undo)) >= depth:
                broken.append("full")
            if GROUP:
                if joins:
                    broken = []
            if CLOBBER:
                if redo and redo[-1] != user:
                    broken.append("clobber")
        else:
            source, target = (undo, redo) if action == "undo" else (redo, undo)
            if not source:
                broken.append("empty")
            elif source[-1] != user:
                broken.append("foreign")
        if COOL_DOWN:
            if reports and reports[-1][0] == index - 1 and reports[-1][1] != "cooling" and steps[index - 1][0] == user:
                broken.append("cooling")
        if PARDON:
            if broken == ["foreign"] and user not in pardoned:
                pardoned.add(user)
                broken = []
        if broken:
            reports.append((index, min(broken)))
            if EVICT:
                if min(broken) == "full":
                    del undo[:1]
        elif action == "edit":
            redo = [owner for owner in redo if owner != user] if KEEP_OTHERS else []
            if GROUP:
                if joins:
                    continue
            undo.append(user)
        else:
            source.pop()
            target.append(user)
    if SKIP_REPEAT:
        reports = [report for i, report in enumerate(reports) if not i or reports[i - 1][1] != report[1]]
    if FROM_ONE:
        reports = [(index + 1, reason) for index, reason in reports]
    return reports, undo[::-1] if TOP_FIRST else undo


# The generator of its calls.
INPUTS = (
    "`steps` is a non-empty list of pairs of a lower-case name and 'edit', 'undo' or 'redo', and `depth` is "
    'a whole number of at least 1.'
)


def draw_steps(rng, size, users, opening):
    steps = []
    while len(steps) < size:
        user = rng.choice(users)
        action = rng.choice(["edit", "edit", "edit", "undo", "undo", "redo"])
        if len(steps) < opening and rng.random() < 0.7:
            steps.append((user, "edit"))
        elif rng.random() < 0.25:
            steps += [(user, "edit"), (user, "undo"), (rng.choice(users), "edit"), (user, "redo")]
        else:
            steps.append((user, action))
    return steps[:size]


def generate(rng, size):
    return {"steps": draw_steps(rng, size, ["ann", "bob"], 2), "depth": rng.choice([2, 3, 3, 4])}


def generate_wide(rng, size):
    users = ["maria", "tom", "yusuf", "li", "christopher", "eve", "noor", "pavel", "zoe"]
    users = rng.sample(users, rng.choice([1, 2, 2, 3, 3, 4, 5]))
    depth = rng.randint(1, 4 + size // 3)
    return {"steps": draw_steps(rng, size, users, depth + 1), "depth": depth}
