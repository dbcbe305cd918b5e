# A model wrote this function with switches, from examples/subjects.txt:38.
SUMMARY = (
    'A robot starts at (0, 0) on a square grid with the given side and follows moves: E and W change x '
    'by 1 and -1, S and N change y by 1 and -1, and other characters are ignored. Layers of entries (x, '
    'y, allowed) are applied in order, a later layer overriding earlier ones, and cells without an '
    'entry are allowed. A move to a forbidden or off-grid cell is refused and the robot stays. Returns '
    'its position after each move letter.'
)
RULES = {
    'FINAL_BAN': (
        'While the layers are applied, a cell that is forbidden after one layer cannot be allowed again by '
        'a layer applied later.'
    ),
    'KNOCK': (
        'A forbidden cell becomes allowed directly after it has refused a move, each time this happens; '
        'another rule may forbid it again.'
    ),
    'CLOSE_BEHIND': (
        'Each time the robot leaves a cell for which any layer has an entry, also by a sidestep, that cell '
        'becomes forbidden.'
    ),
    'SIDESTEP': (
        'After a refusal the robot at once tries the move turned a quarter clockwise (N to E to S to W to '
        'N), and makes it if that cell is on the grid and allowed; a failed try is no further refusal.'
    ),
    'STALL': (
        'After a move letter that was tried and left the robot in place, the next move letter is not tried '
        'and leaves it in place too.'
    ),
    'MOMENTUM': (
        "A move letter that equals the move letter before it, if that one changed the robot's position, "
        'even by a sidestep, may enter a forbidden cell in its own direction; the cell stays forbidden.'
    ),
}
CHOICES = {
    'LAST_ENTRY': (
        'On: Within one layer the last entry for a cell counts. Off: Within one layer the first entry for a '
        'cell counts.'
    ),
    'WRAP': (
        'On: Every step over an edge leads to the cell at the opposite edge. Off: The grid ends at its '
        'edges.'
    ),
    'TOP_FIRST': (
        'On: The layers are listed from strongest to weakest, so they are applied from last to first. Off: '
        'The layers are applied from first to last.'
    ),
    'WITH_START': (
        'On: The result begins with the starting position. Off: The starting position is not listed.'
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
def generate(rng, size):
    side = rng.choice([3, 3, 4])
    cells = rng.sample([(0, 1), (1, 0), (1, 1), (2, 0), (0, 2), (2, 1), (1, 2)], 4)
    layers = [[rng.choice(cells) + (rng.random() < 0.5,) for _ in range(rng.randint(2, 4))] for _ in range(rng.randint(2, 3))]
    moves = rng.choice("ES")
    while len(moves) < size:
        moves += moves[-1] if rng.random() < 0.3 else rng.choice("EESSNW")
    return dict(moves=moves, layers=layers, side=side)
