# A model wrote this function with switches, from examples/subjects.txt:124.
SUMMARY = (
    "Follows a ship's log of `legs` (turn, distance) on a square chart whose x and y run from 0 to "
    '`size` - 1. The ship starts with both x and y at `size` // 2, heading north. North raises y, and '
    "east raises x. Each leg has a quarter turn left or right, or none for 'ahead', and sails its "
    'distance cell by cell. Normally a step off the chart or onto one of the `rocks` (x, y) is blocked, '
    'which ends the leg. Returns the position (x, y) after each leg.'
)
RULES = {
    'TURN_COST': (
        'A leg that turns sails 1 less, but not below 0. This comes before anything is added to its '
        'distance.'
    ),
    'CARRY': (
        'The distance that a blocked leg had left, counting the blocked step, is added to the next leg, but '
        'at most 2 of it.'
    ),
    'REBOUND': (
        "As soon as a leg is blocked, the ship's heading is reversed. Any turn still to come starts from the "
        'reversed heading.'
    ),
    'TAILWIND': (
        'A leg whose given distance is above 0 sails 1 more if the previous leg sailed with the same heading '
        'and was not blocked. A previous leg that covered no distance counts too.'
    ),
    'WAKE': (
        'A leg ends as soon as any step takes the ship into a cell where an earlier leg ended. The leg does '
        'not count as blocked, and its remaining distance is lost.'
    ),
    'DODGE': (
        "Once per leg, a step that would be blocked is replaced by a step to the ship's right, if that step "
        'would not be blocked. The step uses up 1 distance and keeps the heading, and the leg goes on '
        'unblocked.'
    ),
}
CHOICES = {
    'TURN_FIRST': (
        "On: A leg's turn is made before it sails. Off: A leg's turn is made after it sails, even if it was "
        'blocked.'
    ),
    'RELATIVE': (
        'On: Positions are reported relative to the start. Off: Positions are reported as on the chart.'
    ),
    'WRAP': (
        "On: The chart's east and west edges are joined, so any step over one of them comes in at the other. "
        "Off: None of the chart's four edges can be crossed."
    ),
    'CAP': (
        "On: A leg's given distance is cut to at most `size` // 2, before anything else changes it. Off: A "
        "leg's given distance has no upper limit."
    ),
}

from typing import Literal


def plot_ship_log(legs: list[tuple[Literal["left", "right", "ahead"], int]], rocks: list[tuple[int, int]], size: int) -> list[tuple[int, int]]:
    x = y = middle = size // 2
    dx, dy = 0, 1
    track = []
    if CARRY:
        owed = 0
    if TAILWIND:
        course = None
    for turn, given in legs:
        if TURN_FIRST:
            dx, dy = {"left": (-dy, dx), "right": (dy, -dx), "ahead": (dx, dy)}[turn]
        distance = min(given, middle) if CAP else given
        if TURN_COST:
            if turn != "ahead":
                distance = max(0, distance - 1)
        if TAILWIND:
            if given and course == (dx, dy):
                distance += 1
            course = (dx, dy)
        if CARRY:
            distance += owed
            owed = 0
        if DODGE:
            dodged = False
        while distance > 0:
            cells = [(x + dx, y + dy)]
            if DODGE:
                if not dodged:
                    cells.append((x + dy, y - dx))
            if WRAP:
                cells = [(east % size, north) for east, north in cells]
            clear = [cell for cell in cells if min(cell) >= 0 and max(cell) < size and cell not in rocks]
            if not clear:
                if CARRY:
                    owed = min(2, distance)
                if REBOUND:
                    dx, dy = -dx, -dy
                if TAILWIND:
                    course = None
                break
            if DODGE:
                dodged = dodged or clear[0] != cells[0]
            x, y = clear[0]
            distance -= 1
            if WAKE:
                if (x, y) in track:
                    break
        if not TURN_FIRST:
            dx, dy = {"left": (-dy, dx), "right": (dy, -dx), "ahead": (dx, dy)}[turn]
        track.append((x, y))
    return [(east - middle, north - middle) for east, north in track] if RELATIVE else track


# The generator of its calls.
INPUTS = (
    "`legs` is a non-empty list of pairs of 'left', 'right' or 'ahead' and a whole number of at least 0, "
    '`size` is a whole number of at least 2, and `rocks` is a list, which may be empty, of distinct '
    'pairs of whole numbers from 0 to `size` - 1, never with both equal to `size` // 2.'
)


def generate(rng, size):
    side = rng.choice([5, 6, 7])
    cells = [(x, y) for x in range(side) for y in range(side) if (x, y) != (side // 2, side // 2)]
    legs = [(rng.choice(["left", "right", "ahead"]), rng.choice([1, 1, 2, 2, 3, 4, 5])) for _ in range(size)]
    return dict(legs=legs, rocks=rng.sample(cells, rng.randint(2, 4)), size=side)


def generate_wide(rng, size):
    side = rng.choice([2, 3, 4, 6, 8, 9, 10, 12, 15, 20])
    cells = [(x, y) for x in range(side) for y in range(side) if (x, y) != (side // 2, side // 2)]
    usual = rng.randint(1, side // 2)
    distances = [0, 1, 2, usual, usual, usual, side // 2 + 1, rng.randint(1, side), side + 2]
    legs = [(rng.choice(["left", "right", "ahead"]), rng.choice(distances)) for _ in range(size)]
    return dict(legs=legs, rocks=rng.sample(cells, rng.randint(0, side * side // 8 + 1)), size=side)
