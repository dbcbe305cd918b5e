# A model wrote this function with switches, from examples/subjects.txt:178.
SUMMARY = (
    "Stacks boxes from a text read character by character. A digit is a box of that weight, and '!' "
    'marks the next box as fragile; other characters are ignored. A box goes on top of the last stack '
    "if it is light enough for that stack's top box, the top box is not fragile and the stack has fewer "
    'than height boxes; otherwise it starts a new last stack. Returns the stacks, bottom to top and '
    "separated by spaces, with '!' before each fragile box."
)
RULES = {
    'FEATHER': 'A box of weight 1 or less may stand on a fragile box, if all other conditions are met.',
    'LOOK_BACK': (
        'A box that cannot go on the last stack tries the stack before it under the same conditions.'
    ),
    'SLIP_UNDER': (
        'A box that is not fragile and would start a new stack goes underneath the last stack instead, if '
        'that holds a single box that is lighter and height is above 1; no other condition is checked.'
    ),
    'STURDY': 'A stack whose two lowest boxes have the same weight may hold 1 box more.',
    'STEEP': 'A box that is not fragile cannot be put on top of a box that is more than twice as heavy.',
    'SPREAD': (
        'A box of the same weight as the box read before it is fragile too, and written so, if that one was '
        "itself marked with '!' in the input; boxes that are left out do not count as read."
    ),
}
CHOICES = {
    'EQUAL': (
        'On: A box is light enough if it weighs at most as much as the top box. Off: A box is light enough '
        'if it weighs at most 1 more than the top box.'
    ),
    'TOGGLE': (
        "On: Each further '!' before a box undoes or renews the mark. Off: Several '!' before a box count "
        'as one.'
    ),
    'TALL_FIRST': (
        'On: The stacks are finally sorted by falling number of boxes, keeping their order on ties. Off: '
        'The stacks stay in order of starting.'
    ),
    'SKIP_EMPTY': (
        'On: A box of weight 0 is left out and only uses up any mark. Off: A box of weight 0 is stacked '
        'like any other.'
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
def generate(rng, size):
    boxes = ""
    while len(boxes) < size:
        boxes += rng.choice(["", "", "", "", "", "!", "!", "!!"]) + rng.choice("011122233456") * rng.choice([1, 1, 1, 2])
    return dict(boxes=boxes[:size - 1] + rng.choice("1123"), height=rng.choice([2, 2, 3]))
