# A model wrote this function with switches, from examples/subjects.txt:124.
SUMMARY = (
    "Follows a ship's log of legs (turn, distance) on a square chart whose x and y run from 0 to size - "
    '1. The ship starts at the middle, size // 2 in both, heading north, which raises y; east raises x. '
    'Each leg turns a quarter left or right, or not at all, and then sails cell by cell. A step off the '
    'chart or onto one of the rocks is blocked and ends the leg. Returns the position (x, y) after each '
    'leg.'
)
RULES = {
    'TURN_COST': 'A leg that turns sails 1 less, not below 0, before anything is added.',
    'CARRY': (
        'The distance that a blocked leg had left, the blocked step included, is added to the next leg, but '
        'at most 2.'
    ),
    'REBOUND': (
        "As soon as a leg is blocked the ship's heading is reversed, before any turn that is made after "
        'sailing.'
    ),
    'TAILWIND': (
        'A leg with a given distance above 0 gains 1 if it sails with the same heading as the previous leg '
        'did, even one that covered no distance, and that leg was not blocked.'
    ),
    'WAKE': (
        'A leg ends, without being blocked, on entering a cell where an earlier leg ended, also by a step '
        'to the side; its remaining distance is lost.'
    ),
    'DODGE': (
        "Once per leg, a step that would be blocked is taken to the ship's right instead, without changing "
        'its heading, if that cell is open; it uses up 1 distance, and the leg goes on unblocked.'
    ),
}
CHOICES = {
    'TURN_FIRST': (
        "On: A leg's turn is made before it sails. Off: A leg's turn is made after it sails, in place of "
        'before.'
    ),
    'RELATIVE': (
        'On: Positions are reported relative to the start. Off: Positions are reported as on the chart.'
    ),
    'WRAP': (
        "On: The chart's east and west edges are joined, so a step over one of them comes in at the other. "
        'Off: The east and west edges block like the others.'
    ),
    'CAP': (
        "On: A leg's given distance is first cut to size // 2. Off: A leg's given distance is used in full."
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
def generate(rng, size):
    side = rng.choice([5, 6, 7])
    cells = [(x, y) for x in range(side) for y in range(side) if (x, y) != (side // 2, side // 2)]
    legs = [(rng.choice(["left", "right", "ahead"]), rng.choice([1, 1, 2, 2, 3, 4, 5])) for _ in range(size)]
    return dict(legs=legs, rocks=rng.sample(cells, rng.randint(2, 4)), size=side)
