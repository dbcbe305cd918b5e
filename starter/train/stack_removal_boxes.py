# A model wrote this function with switches, from examples/subjects.txt:178.
SUMMARY = (
    'Stacks boxes from the text `boxes`, read character by character. A digit is a box of that weight, and '
    "a '!' marks the next box as fragile; other characters are ignored. Normally a box goes on top of the "
    "last stack if it is light enough for that stack's top box, the top box is not fragile and the stack "
    'has fewer than `height` boxes. A box that finds no place starts a new last stack. Returns the stacks '
    "separated by spaces, each written as its weights from bottom to top, with one '!' before each fragile "
    'box.'
)
RULES = {
    'FEATHER': 'A box of weight 1 or less may stand on a fragile box, if all other conditions are met.',
    'LOOK_BACK': (
        'A box that cannot go on top of the last stack tries the last stack but one, under the same '
        'conditions.'
    ),
    'SLIP_UNDER': (
        'A box that is not fragile and would start a new stack goes underneath the last stack, if that '
        'stack is a single lighter box and `height` is above 1. No other condition is checked for this.'
    ),
    'STURDY': 'A stack whose two lowest boxes have the same weight may hold 1 box more than `height`.',
    'STEEP': 'A box that is not fragile cannot be put on top of a box that is more than twice as heavy.',
    'SPREAD': (
        'A box is fragile, and written so, if the box read before it has the same weight and was itself '
        "marked as fragile by '!' in `boxes`. A box that is left out does not count as read."
    ),
}
CHOICES = {
    'EQUAL': (
        'On: A box is light enough if it weighs at most as much as the top box. Off: A box is light enough '
        'if it weighs at most 1 more than the top box.'
    ),
    'TOGGLE': (
        "On: A box is marked as fragile only by an odd number of '!' before it, as each '!' switches the "
        "mark on or off. Off: Several '!' before a box count as one."
    ),
    'TALL_FIRST': (
        'On: As the last step, the stacks are sorted by falling number of boxes, keeping their order on '
        'ties. Off: The stacks are returned in the order they were started.'
    ),
    'SKIP_EMPTY': (
        "On: A box of weight 0 is left out, together with any '!' before it. Off: A box of weight 0 is "
        'stacked like any other.'
    ),
}

def stack_removal_boxes(boxes: str, height: int) -> str:
    stacks = []
    marked = False
    if SPREAD:
        previous = None
    for char in boxes:
        if char == "!":
            marked = not marked if TOGGLE else True
        if not char.isdigit():
            continue
        weight, fragile, marked = int(char), marked, False
        if SKIP_EMPTY:
            if weight == 0:
                continue
        if SPREAD:
            fragile, previous = fragile or weight == previous, weight if fragile else None
        for stack in (reversed(stacks[-2:]) if LOOK_BACK else stacks[-1:]):
            top, delicate = stack[-1]
            if FEATHER:
                if weight <= 1:
                    delicate = False
            limit = height
            if STURDY:
                if len(stack) > 1 and stack[0][0] == stack[1][0]:
                    limit += 1
            if STEEP:
                if top > 2 * weight and not fragile:
                    continue
            if (weight <= top if EQUAL else weight <= top + 1) and not delicate and len(stack) < limit:
                stack.append((weight, fragile))
                break
        else:
            if SLIP_UNDER:
                if not fragile and height > 1 and stacks and len(stacks[-1]) == 1 and stacks[-1][0][0] < weight:
                    stacks[-1].insert(0, (weight, fragile))
                    continue
            stacks.append([(weight, fragile)])
    if TALL_FIRST:
        stacks.sort(key=lambda stack: -len(stack))
    return " ".join("".join(f"!{weight}" if fragile else str(weight) for weight, fragile in stack) for stack in stacks)


# The generator of its calls.
INPUTS = (
    "`boxes` is a non-empty text of the digits 0 to 9, each of which may have one or more '!' directly "
    'before it, sometimes with spaces or commas between them, and `height` is a whole number of at least 1.'
)


def generate(rng, size):
    boxes = ""
    while len(boxes) < size:
        mark = rng.choice(["", "", "", "", "", "!", "!", "!!"])
        boxes += mark + rng.choice("011122233456") * rng.choice([1, 1, 1, 2])
    return dict(boxes=boxes[:size - 1] + rng.choice("1123"), height=rng.choice([2, 2, 3]))


def generate_wide(rng, size):
    height = rng.choice([1, 2, 3, 4, 4, 5, 5, 6, 7, 8])
    boxes = []
    while len(boxes) < size + height // 2:
        weight = rng.choice([1, 2, 4, 5, 6, 7, 8, 9, 9])
        count = rng.choice([1, 2, height + 1, height + 2])
        for _ in range(count):
            marked = rng.random() < (0.4 if count <= 2 else 0.1)
            boxes.append((rng.choice(["!", "!", "!", "!!", "!!", "!!!"]) if marked else "") + str(weight))
            weight = min(9, max(0, weight - rng.choice([0, 0, 0, 0, 1, 1, 1, 2, 4, -1])))
    return dict(boxes=rng.choice(["", "", "", " ", ",", ", "]).join(boxes), height=height)
