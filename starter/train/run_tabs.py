# A model wrote this function with switches, from examples/subjects.txt:142.
SUMMARY = (
    "Applies actions (action, name) to a browser's row of tabs, which starts empty. 'open' adds a tab "
    'at the end, whose parent is the focused tab, if any; opening a name that is already open only '
    "focuses it. A new tab gets the focus. 'focus' focuses a tab and 'close' removes one; both ignore "
    'names that are not open. When the focused tab is closed, a neighbour gets the focus, or None if no '
    'tab is left. The children of a closed tab get a new parent or none. Returns (name, parent or None) '
    'for each tab in row order, and the focused name.'
)
RULES = {
    'BESIDE': (
        "A new tab with a parent is placed directly after the rightmost of its parent and the parent's "
        'children, instead of at the end.'
    ),
    'BACK_TO_PARENT': (
        'When the focused tab is closed, its parent, if it has one, gets the focus in place of a neighbour.'
    ),
    'SHALLOW': (
        'If the focused tab has both a parent and a grandparent, a new tab becomes a child of the focused '
        "tab's parent instead; this comes before placing it."
    ),
    'CLOSE_LEAVES': (
        'Before a tab is closed, those of its children that have no children and are not focused are '
        'removed too, in one step; neighbours are judged in the row without them.'
    ),
    'DETACH': (
        "A 'focus' action on a tab that is not focused, and is neither the parent nor a child of the "
        'focused tab, makes it lose its parent.'
    ),
    'REOPEN_MOVES': 'Opening a name that is already open also moves it to the end of the row.',
}
CHOICES = {
    'RIGHT_FIRST': (
        'On: The neighbour is the tab to the right, or else the one to the left. Off: The neighbour is the '
        'tab to the left, or else the one to the right.'
    ),
    'ADOPT': (
        'On: The children of a closed tab take over its parent. Off: The children of a closed tab have no '
        'parent.'
    ),
    'SHOW_ROOT': (
        "On: The result shows each tab's topmost ancestor in place of its parent. Off: The result shows "
        "each tab's own parent."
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
def generate(rng, size):
    actions = []
    opened = []
    for _ in range(size):
        fresh = [name for name in "abcdefgh" if name not in opened]
        if fresh and (len(opened) < 3 or rng.random() < 0.4):
            action, name = "open", fresh[0]
            opened.append(name)
        else:
            action, name = rng.choice(["open", "focus", "focus", "close", "close"]), rng.choice(opened)
            if action == "close":
                name = actions[-1][1] if actions[-1][1] in opened and rng.random() < 0.5 else name
                opened.remove(name)
        actions.append((action, name.upper() if rng.random() < 0.04 else name))
    return {"actions": actions}
