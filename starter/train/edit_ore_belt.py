# A model wrote this function with switches, from examples/subjects.txt:224.
SUMMARY = (
    'Edits a conveyor belt, a list of lots (heap, tonnes) that starts empty, by `instructions` (action, '
    "heap, tonnes). `heaps` gives each heap's stock, which is 0 for an unknown heap. Unless a rule says "
    "otherwise, the actions work like this. 'load' moves that many tonnes from the heap's stock into a new "
    'lot at the end of the belt, cut to the stock and to the room that `capacity` leaves on the belt. '
    "'return' takes up to that many tonnes of the heap's lots off the belt and back to its stock. 'tip' "
    'takes up to that many tonnes off the front of the belt, whatever their heap. Empty lots vanish. Returns '
    'two lists of (heap, tonnes): the lots on the belt, and what was tipped.'
)
RULES = {
    'MERGE': 'After each instruction, neighbouring lots of the same heap on the belt are joined.',
    'STAND_IN': (
        'A load from a heap that has no stock left, or is unknown, becomes a load from the heap with the '
        'most stock left, the first in `heaps` on a tie. This happens before any other rule acts on the '
        "load, and the lot bears the new heap's name."
    ),
    'BLEND': (
        "A load from the same heap as the belt's last lot asks for only half its tonnes, rounded up, before "
        'it is cut to the stock or the room.'
    ),
    'NO_SCRAPS': 'A lot that a tip or return would leave with exactly 1 tonne is taken whole.',
    'OVERFLOW': (
        'If a load would not fit on the belt, the front lot, if any, is tipped whole before the load is cut '
        'to the room left. This happens once per load at most. The fit is judged after the cut to the stock '
        'and after any other rule has reduced the load.'
    ),
    'PURE_TIP': 'A tip instruction takes from the first two lots of the belt at most.',
}
CHOICES = {
    'RETURN_LAST': (
        'On: A return takes lots from the end of the belt first. Off: A return takes lots from the front of '
        'the belt first.'
    ),
    'FULL': (
        'On: The belt holds at most `capacity` tonnes. Off: The belt holds at most `capacity` minus 1 '
        'tonnes.'
    ),
    'TIP_TOTALS': (
        'On: What was tipped is added up by heap, with the heaps in order of first tipping. Off: Each lot or '
        'part of a lot that was tipped is listed on its own, in order of tipping.'
    ),
    'END_FIRST': (
        'On: The result lists the belt from end to front. Off: The result lists the belt from front to end.'
    ),
}

from typing import Literal


def edit_ore_belt(instructions: list[tuple[Literal["load", "return", "tip"], str, int]], heaps: dict[str, int], capacity: int) -> tuple[list[tuple[str, int]], list[tuple[str, int]]]:
    stock = dict(heaps)
    limit = capacity if FULL else capacity - 1
    belt = []
    tipped = []
    for action, heap, tonnes in instructions:
        if action == "load":
            if STAND_IN:
                if stock and stock.get(heap, 0) <= 0:
                    heap = max(stock, key=stock.get)
            if BLEND:
                if belt and belt[-1][0] == heap:
                    tonnes = (tonnes + 1) // 2
            tonnes = min(tonnes, stock.get(heap, 0))
            if OVERFLOW:
                if belt and sum(weight for _, weight in belt) + tonnes > limit:
                    tipped.append(tuple(belt.pop(0)))
            tonnes = min(tonnes, limit - sum(weight for _, weight in belt))
            if tonnes > 0:
                stock[heap] -= tonnes
                belt.append([heap, tonnes])
        else:
            if action == "tip":
                lots = belt[:2] if PURE_TIP else belt
            else:
                lots = [lot for lot in (reversed(belt) if RETURN_LAST else belt) if lot[0] == heap]
            for lot in lots:
                if tonnes <= 0:
                    break
                taken = min(tonnes, lot[1])
                if NO_SCRAPS:
                    if lot[1] - taken == 1:
                        taken += 1
                lot[1] -= taken
                tonnes -= taken
                if action == "tip":
                    tipped.append((lot[0], taken))
                else:
                    stock[heap] += taken
            belt = [lot for lot in belt if lot[1]]
        if MERGE:
            for i in range(len(belt) - 1, 0, -1):
                if belt[i][0] == belt[i - 1][0]:
                    belt[i - 1][1] += belt.pop(i)[1]
    if TIP_TOTALS:
        tipped = [(heap, sum(weight for other, weight in tipped if other == heap)) for heap in dict(tipped)]
    return [tuple(lot) for lot in (reversed(belt) if END_FIRST else belt)], tipped


# The generator of its calls.
INPUTS = (
    "`instructions` is a non-empty list of triples of 'load', 'return' or 'tip', a heap and a whole number "
    "of at least 1, where the heap is '' for a tip and otherwise a lower-case word that need not be in "
    '`heaps`; `heaps` is a non-empty dict from lower-case words to whole numbers of at least 0; and '
    '`capacity` is a whole number of at least 2.'
)


def generate(rng, size):
    names = rng.sample(["iron", "coal", "tin", "zinc"], rng.choice([2, 2, 3]))
    heaps = {name: rng.choice([3, 5, 8, 6 + size, 6 + size]) for name in names}
    instructions = []
    for i in range(size):
        action = "load" if i < 3 else rng.choice(["load", "load", "load", "return", "tip"])
        if i == size - 1 and i >= 3 and rng.random() < 0.4:
            instructions.append(("return", instructions[-3][1] or names[0], rng.randint(1, 2)))
        elif action == "tip":
            instructions.append((action, "", rng.randint(2, 9)))
        else:
            instructions.append((action, names[i % len(names)] if i < 3 else rng.choice(names), rng.randint(1, 4)))
    if size < 4:
        instructions[-1] = (rng.choice(["load", "load", "return"]), rng.choice(names), rng.randint(1, 4))
    return dict(instructions=instructions, heaps=heaps, capacity=rng.randint(8, 12))


def generate_wide(rng, size):
    pool = ["copper", "bauxite", "nickel", "lead", "limestone", "cobalt", "slag", "manganese", "salt"]
    unknown, *names = rng.sample(pool, rng.randint(2, 7))
    unit = rng.choice([1, 1, 2, 5, 10, 50])
    heaps = {name: unit * rng.choice([0, 3, 5, 8, 8, 6 + size, 6 + size]) for name in names}
    instructions = []
    for i in range(size):
        action = rng.choice(["load"] * (12 if i < 3 else 6) + ["return", "return", "tip"])
        tonnes = max(1, unit * rng.randint(1, {"load": 5, "return": 3, "tip": 12}[action]) - rng.choice([0, 0, 1]))
        heap = unknown if rng.random() < 0.06 else rng.choice(names + names[:1])
        instructions.append((action, "" if action == "tip" else heap, tonnes))
    return dict(instructions=instructions, heaps=heaps, capacity=unit * rng.choice([2, 5, 7, 10, 10, 14, 20]))
