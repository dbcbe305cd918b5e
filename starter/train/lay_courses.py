# A model wrote this function with switches, from examples/subjects.txt:100.
SUMMARY = (
    "Lays the delivered `bricks`, 'W' (whole, length 2) and 'H' (half, length 1), into courses of length "
    '`width`. A brick can be laid if it fits the room left in the current course and no rule holds it back. '
    'Each delivered brick in turn is laid if it can be, and otherwise normally goes on a pile. A full course '
    'is closed and a new one begun. After each delivered brick, the pile is tried again and again until a '
    'try lays nothing. A try starts at one end of the pile and lays one brick at most. Returns the courses '
    'as a list of texts, including an unfinished one that is not empty, and the pile as a text from oldest '
    'to newest.'
)
RULES = {
    'STAGGER': (
        'A brick is held back from starting a course if it is of the kind that was laid first in the course '
        'before.'
    ),
    'NO_TWO_HALVES': (
        'A half is held back directly after a half in the same course, unless it would complete the course.'
    ),
    'CUT': (
        'A delivered whole brick is cut in two if the room left in the course is exactly 1 and the pile is '
        'not empty. One half goes on the pile, and the other is treated as the delivered brick.'
    ),
    'JOINT': (
        'A whole brick is held back if it would end, short of the full `width`, where a brick of the course '
        'before ends. Both courses are measured in laying order.'
    ),
    'FORCE': (
        'While the pile has more than 2 bricks, no rule holds a brick back, so it only has to fit. The brick '
        'being tried is counted only if it lies on the pile.'
    ),
    'SWAP_HALVES': (
        "When a delivered half cannot be laid and the pile's newest brick is a half, the two are exchanged "
        "for one whole brick, which becomes the pile's newest. A half that reaches the pile in any other way "
        'sets off no exchange.'
    ),
}
CHOICES = {
    'NEWEST': (
        'On: A try of the pile starts at its newest brick. Off: A try of the pile starts at its oldest '
        'brick.'
    ),
    'DIG': (
        'On: A try of the pile goes through all its bricks in turn and lays the first that can be laid. Off: '
        'A try of the pile looks only at the brick at which it starts.'
    ),
    'SNAKE': (
        'On: Every second course laid, starting with the second, is returned with its bricks reversed. Off: '
        'Every course is returned with its bricks in laying order.'
    ),
    'TOP_FIRST': (
        'On: The finished list of courses is returned from last to first. Off: The finished list of courses '
        'is returned from first to last.'
    ),
}

from typing import Literal


def lay_courses(bricks: list[Literal["W", "H"]], width: int) -> tuple[list[str], str]:
    courses = [""]
    pile = []
    for delivered in bricks:
        if CUT:
            if delivered == "W" and pile and width - len(courses[-1]) - courses[-1].count("W") == 1:
                pile.append("H")
                delivered = "H"
        while True:
            course = courses[-1]
            used = len(course) + course.count("W")
            allowed = {"W", "H"}
            if STAGGER:
                if not course and len(courses) > 1:
                    allowed.discard(courses[-2][0])
            if NO_TWO_HALVES:
                if course.endswith("H") and used + 1 < width:
                    allowed.discard("H")
            if JOINT:
                if len(courses) > 1 and used + 2 in [i + courses[-2][:i].count("W") for i in range(len(courses[-2]))]:
                    allowed.discard("W")
            if FORCE:
                if len(pile) > 2:
                    allowed = {"W", "H"}
            if used + 2 > width:
                allowed.discard("W")
            if delivered:
                brick, delivered = delivered, ""
                if brick not in allowed:
                    pile.append(brick)
                    if SWAP_HALVES:
                        if pile[-2:] == ["H", "H"]:
                            pile[-2:] = ["W"]
                    continue
            else:
                order = list(reversed(range(len(pile)))) if NEWEST else list(range(len(pile)))
                options = [i for i in (order if DIG else order[:1]) if pile[i] in allowed]
                if not options:
                    break
                brick = pile.pop(options[0])
            courses[-1] += brick
            if used + (2 if brick == "W" else 1) == width:
                courses.append("")
    if not courses[-1]:
        courses.pop()
    if SNAKE:
        courses[1::2] = [course[::-1] for course in courses[1::2]]
    return courses[::-1] if TOP_FIRST else courses, "".join(pile)


# The generator of its calls.
INPUTS = "`bricks` is a non-empty list of 'W' and 'H', and `width` is a whole number of at least 2."


def generate(rng, size):
    share = rng.choice([0.4, 0.55, 0.7])
    bricks = []
    while len(bricks) < size:
        bricks += ["W" if rng.random() < share else "H"] * rng.choice([1, 1, 2, 3])
    return {"bricks": bricks[:size], "width": rng.choice([3, 4, 5, 5, 6])}


def generate_wide(rng, size):
    width = rng.choice([2, 3, 4, 6, 7, 7, 8, 9, 10, 11, 13, 16])
    share = rng.choice([0.25, 0.4, 0.55, 0.7, 0.85])
    count = size + rng.choice([0, width])
    return {"bricks": ["W" if rng.random() < share else "H" for _ in range(count)], "width": width}
