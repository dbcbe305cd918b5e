# A model wrote this function with switches, from examples/subjects.txt:38.
SUMMARY = (
    'A robot starts at (0, 0) on a square grid whose x and y run from 0 to `side` - 1, and follows `moves`. '
    'E and W change x by 1 and -1, S and N change y by 1 and -1, and other characters are ignored. `layers` '
    'are lists of entries (x, y, allowed) that allow or forbid cells. They are applied one after another, '
    'and a layer normally overrides those applied before it. Cells without an entry are allowed. Normally a '
    'move to a forbidden cell is refused, as is one that would end off the grid, and the robot stays. '
    "Returns a list of positions (x, y), with the robot's position after each move letter."
)
RULES = {
    'FINAL_BAN': (
        'While the layers are applied, a cell that is forbidden after one layer cannot be allowed again by '
        'a layer applied later.'
    ),
    'KNOCK': (
        'Each time a forbidden cell refuses a move, the cell becomes allowed directly afterwards. Another '
        'rule may forbid it again.'
    ),
    'CLOSE_BEHIND': (
        'Each time the robot leaves a cell for which any layer has an entry, in whatever way, that cell '
        'becomes forbidden.'
    ),
    'SIDESTEP': (
        'After a refusal the robot at once tries the move turned a quarter clockwise (N to E to S to W to '
        'N). It makes that move if it ends on an allowed cell of the grid. A failed try is no further '
        'refusal.'
    ),
    'STALL': (
        'After a move letter that was tried and left the robot in place, the next move letter is not tried '
        'and leaves it in place too.'
    ),
    'MOMENTUM': (
        'A move letter may enter a forbidden cell in its own direction if the move letter before it was the '
        "same and changed the robot's position in any way. The cell stays forbidden."
    ),
}
CHOICES = {
    'LAST_ENTRY': (
        'On: Within one layer the last entry for a cell counts. Off: Within one layer the first entry for a '
        'cell counts.'
    ),
    'WRAP': (
        'On: Every step over an edge leads to the cell at the opposite edge. Off: The grid ends at its '
        'edges, so no step can cross one.'
    ),
    'TOP_FIRST': (
        'On: The layers are applied from last to first. Off: The layers are applied from first to last.'
    ),
    'WITH_START': (
        'On: The result has the starting position as an extra first entry. Off: The result has no extra '
        'entry for the starting position.'
    ),
}

def trace_robot_route(moves: str, layers: list[list[tuple[int, int, bool]]], side: int) -> list[tuple[int, int]]:
    access = {}
    for layer in (reversed(layers) if TOP_FIRST else layers):
        entries = {(x, y): allowed for x, y, allowed in (layer if LAST_ENTRY else reversed(layer))}
        if FINAL_BAN:
            entries = {cell: allowed and access.get(cell, True) for cell, allowed in entries.items()}
        access.update(entries)
    steps = {"N": (0, -1), "E": (1, 0), "S": (0, 1), "W": (-1, 0)}
    here = (0, 0)
    route = [here] if WITH_START else []
    if STALL:
        stalled = False
    if MOMENTUM:
        rolling = None
    for move in moves:
        if move not in steps:
            continue
        if STALL:
            if stalled:
                stalled = False
                route.append(here)
                continue
        dx, dy = steps[move]
        target = (here[0] + dx, here[1] + dy)
        if WRAP:
            target = (target[0] % side, target[1] % side)
        allowed = access.get(target, True)
        if MOMENTUM:
            allowed = allowed or move == rolling
        if not (allowed and 0 <= min(target) and max(target) < side):
            if KNOCK:
                access[target] = True
            target = here
            if SIDESTEP:
                aside = (here[0] - dy, here[1] + dx)
                if WRAP:
                    aside = (aside[0] % side, aside[1] % side)
                if access.get(aside, True) and 0 <= min(aside) and max(aside) < side:
                    target = aside
        if CLOSE_BEHIND:
            if target != here and here in access:
                access[here] = False
        if STALL:
            stalled = target == here
        if MOMENTUM:
            rolling = move if target != here else None
        here = target
        route.append(here)
    return route


# The generator of its calls.
INPUTS = (
    '`moves` is a non-empty text of the capitals N, E, S and W, at times with spaces or commas; `layers` is '
    'a possibly empty list of possibly empty lists of (x, y, bool), where x and y run from 0 to `side` - 1 '
    'and cells may repeat; `side` is a whole number of at least 2.'
)


def draw_layer(rng, cells, count):
    return [rng.choice(cells) + (rng.random() < 0.5,) for _ in range(count)]


def generate(rng, size):
    side = rng.choice([3, 3, 4])
    cells = rng.sample([(0, 1), (1, 0), (1, 1), (2, 0), (0, 2), (2, 1), (1, 2)], 4)
    layers = [draw_layer(rng, cells, rng.randint(2, 4)) for _ in range(rng.randint(2, 3))]
    moves = rng.choice("ES")
    while len(moves) < size:
        moves += moves[-1] if rng.random() < 0.3 else rng.choice("EESSNW")
    return dict(moves=moves, layers=layers, side=side)


def generate_wide(rng, size):
    side = rng.randint(2, 5 + size // 4)
    moves = ""
    while len(moves) < size:
        moves += rng.choice("EEESSSNW") * rng.choice([1, 1, 1, 2, 2, 3, side - 1])
    moves = moves[:size]
    x, y, passed = 0, 0, [(0, 0)]
    for move in moves:
        x = (x + (move == "E") - (move == "W")) % side
        y = (y + (move == "S") - (move == "N")) % side
        passed.append((x, y))
    cells = rng.choices(passed, k=1 + size // 3) + [(rng.randrange(side), rng.randrange(side)) for _ in range(3)]
    layers = [draw_layer(rng, cells, rng.randint(0, 8)) for _ in range(rng.choice([0, 1, 2, 2, 3, 3, 4, 4, 5, 6]))]
    moves = rng.choice(["", "", "", "", " ", ","]).join(moves[i:i + 4] for i in range(0, size, 4))
    return dict(moves=moves, layers=layers, side=side)
