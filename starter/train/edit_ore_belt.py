# A model wrote this function with switches, from examples/subjects.txt:224.
SUMMARY = (
    'Edits a conveyor belt, a list of lots (heap, tonnes) that starts empty, by instructions (action, '
    "heap, tonnes). heaps gives each heap's stock, 0 if unknown. 'load' appends a lot of that many "
    "tonnes from the heap, cut to its stock and to the room left under capacity. 'return' takes up to "
    "that many tonnes of the heap's lots off the belt and back to its stock. 'tip' takes up to that "
    'many tonnes off the front of the belt, whatever their heap. Empty lots vanish. Returns the belt '
    'and the tipped lots in order.'
)
RULES = {
    'MERGE': 'After each instruction, neighbouring lots of the same heap on the belt are joined.',
    'STAND_IN': (
        'Before all else, a load from a heap without stock, or an unknown one, becomes a load from the '
        "first heap with the most stock, and its lot bears that heap's name."
    ),
    'BLEND': (
        "A load of the same heap as the belt's last lot asks for only half its tonnes, rounded up, before "
        'any cut.'
    ),
    'NO_SCRAPS': 'A lot that a tip or return would leave with exactly 1 tonne is taken whole.',
    'OVERFLOW': (
        "After any halving and the cut to stock, if a load would not fit, the belt's front lot, if any, is "
        'tipped whole, once only; the load is then cut to the room left.'
    ),
    'PURE_TIP': 'A tip instruction takes from the first two lots of the belt at most.',
}
CHOICES = {
    'RETURN_LAST': (
        'On: A return takes lots from the end of the belt first. Off: A return takes lots from the front of '
        'the belt first.'
    ),
    'FULL': 'On: The belt may hold exactly capacity. Off: The belt must stay below capacity.',
    'TIP_TOTALS': (
        'On: The tipped lots are finally added up by heap, in order of first tipping. Off: Each tipped '
        'piece is listed on its own.'
    ),
    'END_FIRST': 'On: The belt is returned from end to front. Off: The belt is returned from front to end.',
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
def generate(rng, size):
    names = rng.sample(["A", "B", "C", "D"], rng.randint(2, 3))
    heaps = {name: rng.choice([3, 5, 8, 6 + size]) for name in names}
    instructions = []
    for i in range(size):
        action = "load" if i < 3 else rng.choice(["load", "load", "load", "load", "return", "tip"])
        instructions.append((action, "", rng.randint(2, 9)) if action == "tip" else (action, rng.choice(names), rng.randint(1, 4)))
    return dict(instructions=instructions, heaps=heaps, capacity=rng.randint(8, 12))
