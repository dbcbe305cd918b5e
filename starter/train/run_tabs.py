# A model wrote this function with switches, from examples/subjects.txt:142.
SUMMARY = (
    "Applies `actions` (action, name) to a browser's row of tabs, which starts empty. 'open' adds a tab, "
    'normally at the end and normally with the focused tab, if any, as its parent. The new tab gets the '
    "focus. Opening a name that is already open adds no tab and focuses that one. 'focus' focuses a tab and "
    "'close' removes one; both ignore names that are not open. When the focused tab is closed, normally a "
    'neighbour gets the focus. The remaining children of a closed tab get a new parent or none. Returns '
    "(name, an ancestor's name or None) for each tab in row order, and the focused name, or None if no tab "
    'is left.'
)
RULES = {
    'BESIDE': (
        'A new tab with a parent is not simply put at the end. It goes directly after the rightmost of its '
        "parent and the parent's children."
    ),
    'BACK_TO_PARENT': (
        'When the focused tab is closed, its parent, if it has one, gets the focus in place of a neighbour.'
    ),
    'SHALLOW': (
        "If the focused tab has both a parent and a grandparent, a new tab's parent is the focused tab's "
        'parent, not the focused tab. This is decided before the new tab is placed.'
    ),
    'CLOSE_LEAVES': (
        'Just before a tab is closed, those of its children that have no children and are not focused are '
        "removed, all in one step. The closed tab's neighbours are judged in the row without them."
    ),
    'DETACH': (
        "A tab loses its parent when a 'focus' action moves the focus to it from a tab that is neither its "
        'parent nor its child.'
    ),
    'REOPEN_MOVES': (
        'Opening a name that is already open moves its tab to the end of the row, besides focusing it.'
    ),
}
CHOICES = {
    'RIGHT_FIRST': (
        'On: The neighbour that gets the focus from a closed tab is the tab to its right, or else the one '
        'to its left. Off: The neighbour that gets the focus from a closed tab is the tab to its left, or '
        'else the one to its right.'
    ),
    'ADOPT': (
        'On: The remaining children of a closed tab take over its parent, or have none if it had none. Off: '
        'The remaining children of a closed tab have no parent.'
    ),
    'SHOW_ROOT': (
        "On: The result shows each tab's topmost ancestor, or None for a tab without a parent. Off: The "
        "result shows each tab's own parent, or None for a tab without a parent."
    ),
    'IGNORE_CASE': (
        'On: Names are put in lower case before anything else. Off: Names keep their case, and case '
        'matters.'
    ),
}

from typing import Literal, Optional


def run_tabs(actions: list[tuple[Literal["open", "focus", "close"], str]]) -> tuple[list[tuple[str, Optional[str]]], Optional[str]]:
    row = []
    parents = {}
    focused = None
    for action, name in actions:
        if IGNORE_CASE:
            name = name.lower()
        if name not in row:
            if action == "open":
                parent = focused
                if SHALLOW:
                    if parents.get(parents.get(parent)) is not None:
                        parent = parents[parent]
                place = len(row)
                if BESIDE:
                    if parent is not None:
                        place = 1 + max(i for i, tab in enumerate(row) if parent in (tab, parents[tab]))
                row.insert(place, name)
                parents[name] = parent
                focused = name
        elif action == "close":
            if CLOSE_LEAVES:
                row = [tab for tab in row if parents[tab] != name or tab == focused or tab in parents.values()]
                parents = {tab: parents[tab] for tab in row}
            place = row.index(name)
            row.remove(name)
            parent = parents.pop(name)
            for tab in row:
                if parents[tab] == name:
                    parents[tab] = parent if ADOPT else None
            if focused == name:
                focused = row[min(place, len(row) - 1) if RIGHT_FIRST else max(0, place - 1)] if row else None
                if BACK_TO_PARENT:
                    if parent is not None:
                        focused = parent
        else:
            if DETACH:
                if action == "focus" and name not in (focused, parents[focused]) and parents[name] != focused:
                    parents[name] = None
            if REOPEN_MOVES:
                if action == "open":
                    row.remove(name)
                    row.append(name)
            focused = name
    if SHOW_ROOT:
        for tab in row:
            while parents.get(parents[tab]) is not None:
                parents[tab] = parents[parents[tab]]
    return [(tab, parents[tab]) for tab in row], focused


# The generator of its calls.
INPUTS = (
    "`actions` is a non-empty list of pairs of 'open', 'focus' or 'close' and a name made of letters in any "
    'case, where a name may repeat and need not have been opened before.'
)


def draw_actions(rng, size, names, least, slips):
    actions = []
    opened = []
    for _ in range(size):
        fresh = [name for name in names if name not in opened]
        if actions and rng.random() < slips:
            actions.append((rng.choice(["focus", "close"]), rng.choice(fresh or names)))
            continue
        if actions and actions[-1][0] == "focus" and actions[-1][1] in opened and rng.random() < 0.5:
            action, name = "close", actions[-1][1]
            opened.remove(name)
        elif fresh and (len(opened) < least or rng.random() < 0.35):
            action, name = "open", rng.choice(fresh[:2])
            opened.append(name)
        else:
            action = rng.choice(["open", "focus", "focus", "focus", "close"])
            name = rng.choice(opened + opened[1:-1])
            if action == "close":
                name = actions[-1][1] if actions[-1][1] in opened and rng.random() < 0.5 else name
                opened.remove(name)
        actions.append((action, rng.choice([name.title(), name.upper()]) if rng.random() < 0.05 else name))
    return {"actions": actions}


def generate(rng, size):
    names = rng.sample(["mail", "news", "map", "shop", "docs", "chat", "bank", "wiki"], 8)
    return draw_actions(rng, size, names, 3, 0.02)


def generate_wide(rng, size):
    names = "calendar weather recipes flights music photos forum tickets translate video jobs tv sport hotels".split()
    return draw_actions(rng, size + 1, rng.sample(names, rng.randint(4, 14)), rng.randint(1, 3 + size // 4), 0.06)
