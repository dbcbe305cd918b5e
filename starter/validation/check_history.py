# A model wrote this function with switches, from examples/subjects.txt:141.
SUMMARY = (
    "Checks an editor's history of steps (user, action). An 'edit' puts an entry, owned by its user, on "
    "the undo stack and empties the redo stack. An 'undo' moves the top entry of the undo stack to the "
    "redo stack, and a 'redo' moves it back. An undo or redo breaks 'empty' if the stack it takes from "
    "is empty, and 'foreign' if the top entry there is another user's. An edit breaks 'full' if the "
    'undo stack has reached depth. A step that breaks a rule is not carried out; of several broken '
    'rules, the alphabetically first is the reason. Returns (step index from 0, reason) for each such '
    'step, and the owners on the undo stack from bottom to top.'
)
RULES = {
    'GROUP': (
        'An edit directly after an accepted edit of the same user joins that entry: it adds nothing to the '
        "undo stack and cannot break 'full', but can break other rules and, if accepted, affects the redo "
        'stack like any edit.'
    ),
    'CLOBBER': 'An edit breaks \'clobber\' if the top entry of the redo stack is another user\'s.',
    'COOL_DOWN': (
        "A step breaks 'cooling' if the step directly before it was the same user's and was refused with a "
        "reason other than 'cooling', whether or not that report is returned."
    ),
    'PARDON': (
        "Once per user, a step whose only broken rule is 'foreign' is accepted, and the moved entry becomes "
        "that user's."
    ),
    'KEEP_OTHERS': 'An accepted edit removes only its own user\'s entries from the redo stack.',
    'EVICT': (
        "An edit that is reported as 'full' drops the bottom entry of the undo stack, if any, although it "
        'is not accepted.'
    ),
}
CHOICES = {
    'COUNT_REDO': (
        "On: For 'full', the entries of both stacks count towards depth. Off: For 'full', only the undo "
        'stack counts.'
    ),
    'FROM_ONE': 'On: Reported step indexes are raised by 1. Off: Reported step indexes count from 0.',
    'SKIP_REPEAT': (
        'On: A report with the same reason as the report before it is left out of the result, but still has '
        'its effects. Off: All reports are returned.'
    ),
    'TOP_FIRST': (
        'On: The owners are returned reversed, top first. Off: The owners are returned bottom first.'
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
def generate(rng, size):
    steps = []
    for i in range(size):
        action = "edit" if i < 2 and rng.random() < 0.8 else rng.choice(["edit", "edit", "edit", "undo", "undo", "redo"])
        steps.append((rng.choice(["al", "bo"]), action))
    return {"steps": steps, "depth": rng.choice([2, 3, 3, 4])}
