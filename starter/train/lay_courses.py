# A model wrote this function with switches, from examples/subjects.txt:100.
SUMMARY = (
    "Lays the delivered bricks, 'W' (whole, length 2) and 'H' (half, length 1), in order into courses "
    'of length width (at least 2). A brick that fits the room left in the current course, and is not '
    'held back, is laid; any other goes on a pile. A full course is closed and a new one begun. After '
    'each delivered brick, bricks from the pile are laid for as long as one of those within reach can '
    'be laid. Returns the courses as texts, including an unfinished one that is not empty, and the pile '
    'from oldest to newest.'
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
        'A delivered whole brick that meets a room of exactly 1 is cut if the pile is not empty: one half '
        'goes on the pile, and the other is treated as the delivered brick.'
    ),
    'JOINT': (
        'A whole brick is held back if it would end, short of the full width, where a brick of the course '
        'before ends, both measured in laying order.'
    ),
    'FORCE': (
        'Whenever a brick is tried while the pile has more than 2 bricks, counting that brick only if it '
        'lies on the pile, it is not held back and only has to fit.'
    ),
    'SWAP_HALVES': (
        'When a delivered half that cannot be laid goes on the pile directly on top of another half, the '
        'two are exchanged for one whole brick; a half put there by cutting sets off no exchange.'
    ),
}
CHOICES = {
    'NEWEST': 'On: The pile is tried from its newest brick. Off: The pile is tried from its oldest brick.',
    'DIG': (
        'On: The whole pile is within reach, and the first brick tried that can be laid is taken. Off: Only '
        'the first brick to be tried is within reach.'
    ),
    'SNAKE': (
        'On: Every second course, starting with the second, is returned reversed. Off: All courses are '
        'returned in laying order.'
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
def generate(rng, size):
    share = rng.choice([0.4, 0.55, 0.7])
    return {"bricks": ["W" if rng.random() < share else "H" for _ in range(size)], "width": rng.choice([3, 4, 5, 5, 6])}
