# A model wrote this function with switches, from examples/subjects.txt:182.
SUMMARY = (
    "Edits an inspector's list of `lots` (name, defects) by `instructions` (action, name), and then judges "
    'the lots in their new order. An instruction acts on one lot of that name, and is ignored if there is '
    "none. 'scrap' removes the lot, 'rework' lowers its defects by 1, not below 0, and 'hold' moves it to "
    'the end. A lot passes if its defects are within the limit, and fails if not. Inspection starts normal, '
    'with the limit `allowed`, and under tight inspection the limit is 1 lower. All changes to the limit '
    'add up, even below 0. Unless a rule says otherwise, a failure makes inspection tight, and passing lots '
    'make it normal again. Returns (name, limit applied, passed) for each lot judged.'
)
RULES = {
    'REQUEUE': 'Each time a lot is reworked, it swaps places with the lot after it, if any.',
    'SUSPECT': 'Scrapping a lot adds 1 defect to the lot that was directly after it, if any.',
    'WARNING': 'The first failure of all does not make inspection tight.',
    'CLEAN': (
        'A passing lot with 0 defects makes inspection normal at once and raises the limit by 1. The raise '
        'holds for the next lot only.'
    ),
    'RECORD': 'The limit is 1 lower for a lot if the latest judged lot of its name failed.',
    'TRUST': 'The limit is 1 higher for a lot if the 2 lots directly before it both passed.',
}
CHOICES = {
    'FIRST_MATCH': (
        'On: An instruction acts on the first lot of its name in the list as edited so far. Off: An '
        'instruction acts on the last lot of its name in the list as edited so far.'
    ),
    'INCLUSIVE': (
        'On: Defects up to and including the limit are within it. Off: Only defects below the limit are '
        'within it.'
    ),
    'TWO_PASSES': (
        'On: Tight inspection ends after 2 passes in a row. Off: Tight inspection ends after 1 pass.'
    ),
    'BACKWARDS': (
        'On: Instructions are applied from last to first. Off: Instructions are applied from first to last.'
    ),
}

from typing import Literal


def inspect_lots(lots: list[tuple[str, int]], instructions: list[tuple[Literal["scrap", "rework", "hold"], str]], allowed: int) -> list[tuple[str, int, bool]]:
    queue = list(lots)
    for action, name in (instructions[::-1] if BACKWARDS else instructions):
        places = [i for i, lot in enumerate(queue) if lot[0] == name]
        if not places:
            continue
        place = places[0] if FIRST_MATCH else places[-1]
        lot = queue.pop(place)
        if action == "hold":
            queue.append(lot)
        elif action == "rework":
            if REQUEUE:
                place += 1
            queue.insert(place, (name, max(0, lot[1] - 1)))
        if SUSPECT:
            if action == "scrap" and place < len(queue):
                queue[place] = (queue[place][0], queue[place][1] + 1)
    results = []
    owed = 0
    for name, defects in queue:
        limit = allowed - 1 if owed else allowed
        if RECORD:
            if [ok for other, _, ok in results if other == name][-1:] == [False]:
                limit -= 1
        if CLEAN:
            if results and results[-1][2] and queue[len(results) - 1][1] == 0:
                limit += 1
        if TRUST:
            if len(results) >= 2 and results[-1][2] and results[-2][2]:
                limit += 1
        passed = defects <= limit if INCLUSIVE else defects < limit
        if passed:
            owed = max(0, owed - 1)
            if CLEAN:
                if defects == 0:
                    owed = 0
        else:
            owed = 2 if TWO_PASSES else 1
            if WARNING:
                if all(ok for _, _, ok in results):
                    owed = 0
        results.append((name, limit, passed))
    return results


# The generator of its calls.
INPUTS = (
    '`lots` is a non-empty list of pairs of a lower-case word, which may repeat, and a whole number of at '
    "least 0; `instructions` is a possibly empty list of pairs of 'scrap', 'rework' or 'hold' and a "
    'lower-case word, which may name no lot; `allowed` is a whole number of at least 0.'
)


def generate(rng, size):
    lots = [(rng.choice(["bolt", "nut", "pin", "gear"]), rng.choice([0, 0, 1, 1, 2, 3, 4])) for _ in range(size)]
    actions = ["scrap", "rework", "rework", "hold", "hold"]
    instructions = [(rng.choice(actions), rng.choice(lots)[0]) for _ in range(rng.randint(1, 4))]
    return {"lots": lots, "instructions": instructions, "allowed": rng.randint(2, 3)}


def generate_wide(rng, size):
    names = ["valve", "bearing", "gasket", "spring", "washer", "housing", "shaft", "thermostat", "clip"]
    absent, *names = rng.sample(names, rng.randint(3, 8))
    allowed = rng.choice([0, 1, 2, 3, 4, 5, 6, 8, 10, 15, 25])
    lots = []
    for _ in range(size):
        near = max(0, allowed + rng.randint(-2, 1))
        lots.append((rng.choice(names), rng.choice([0, near, near, near, rng.randint(0, 2 * allowed + 2)])))
    instructions = [
        (rng.choice(["scrap", "rework", "rework", "hold"]), absent if rng.random() < 0.08 else rng.choice(lots)[0])
        for _ in range(rng.randint(0, 4 + size // 3))
    ]
    return {"lots": lots, "instructions": instructions, "allowed": allowed}
