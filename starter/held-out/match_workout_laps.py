# A model wrote this function with switches, from examples/subjects.txt:115.
SUMMARY = (
    'Matches the steps (kind, seconds) of a workout `plan` with the recorded `laps` (kind, seconds), '
    "which are numbered from 0. Steps are handled one by one. Normally a step's target is its planned "
    'seconds, and its candidates are the unused laps of its kind whose seconds are within `tolerance` of '
    'the target. The step is matched with one candidate, which is then used, or stays unmatched if it has '
    'none. Returns, for each step in plan order, (lap number, lap seconds minus planned seconds) or None.'
)
RULES = {
    'IN_ORDER': (
        "If some of a step's candidates lie beyond the lap matched most recently, only those remain. Beyond "
        'means a higher number when steps are handled from first to last, and a lower one otherwise. This '
        'comes after all candidates are found and before any preference for closeness.'
    ),
    'DRIFT': (
        "A step's target is shifted by the difference (lap seconds minus planned seconds) of the most "
        'recently matched step of its kind, if there is one.'
    ),
    'WIDEN': (
        'The tolerance is 1 higher for each step left unmatched since the most recent match, or since the '
        'start.'
    ),
    'OTHER_KIND': (
        "If no lap of a step's own kind is a candidate for any reason, its candidates are the unused laps of "
        "the other kind whose seconds equal its target exactly. The match still counts under the step's kind."
    ),
    'LONG_REST': (
        'For a rest step, every unused rest lap above the target is a candidate, however long it is.'
    ),
    'SKIP_USED': (
        'When a step is matched with a lap exactly 2 numbers away from the lap matched most recently, the lap '
        'between them counts as used from then on.'
    ),
}
CHOICES = {
    'INCLUSIVE': (
        'On: A lap whose distance from the target equals the tolerance is within the tolerance. Off: A lap is '
        'within the tolerance only if its distance from the target is below the tolerance.'
    ),
    'CLOSEST': (
        'On: Just before lap numbers decide, only the candidates closest to the target remain. Off: No '
        'candidate is preferred for being closer to the target.'
    ),
    'LOW_LAP': (
        'On: Of the candidates that remain in the end, a step takes the one with the lowest lap number. Off: '
        'Of the candidates that remain in the end, a step takes the one with the highest lap number.'
    ),
    'BACKWARDS': 'On: Steps are handled from last to first. Off: Steps are handled from first to last.',
}

from typing import Literal, Optional


def match_workout_laps(plan: list[tuple[Literal["work", "rest"], int]], laps: list[tuple[Literal["work", "rest"], int]], tolerance: int) -> list[Optional[tuple[int, int]]]:
    unused = dict(enumerate(laps))
    results = []
    if DRIFT:
        shifts = {}
    if WIDEN:
        misses = 0
    for kind, seconds in (plan[::-1] if BACKWARDS else plan):
        target = seconds
        if DRIFT:
            target += shifts.get(kind, 0)
        limit = tolerance
        if WIDEN:
            limit += misses
        options = [i for i, (sort, time) in unused.items() if sort == kind and (abs(time - target) <= limit if INCLUSIVE else abs(time - target) < limit)]
        if LONG_REST:
            if kind == "rest":
                options += [i for i, (sort, time) in unused.items() if sort == kind and time > target and i not in options]
        if OTHER_KIND:
            if not options:
                options = [i for i, (sort, time) in unused.items() if sort != kind and time == target]
        if not options:
            results.append(None)
            if WIDEN:
                misses += 1
            continue
        if IN_ORDER:
            if any(results):
                latest = [result for result in results if result][-1][0]
                options = [i for i in options if (i < latest if BACKWARDS else i > latest)] or options
        if CLOSEST:
            best = min(abs(laps[i][1] - target) for i in options)
            options = [i for i in options if abs(laps[i][1] - target) == best]
        chosen = min(options) if LOW_LAP else max(options)
        del unused[chosen]
        if SKIP_USED:
            if any(results):
                latest = [result for result in results if result][-1][0]
                if abs(chosen - latest) == 2:
                    unused.pop((chosen + latest) // 2, None)
        if DRIFT:
            shifts[kind] = laps[chosen][1] - seconds
        if WIDEN:
            misses = 0
        results.append((chosen, laps[chosen][1] - seconds))
    return results[::-1] if BACKWARDS else results


# The generator of its calls.
INPUTS = (
    "`plan` is a non-empty list and `laps` a possibly empty list of pairs of 'work' or 'rest' and a whole "
    'number of seconds of at least 1, and `tolerance` is a whole number of at least 0.'
)


def generate(rng, size):
    plan = [(rng.choice(["work", "rest"]), rng.choice([30, 32, 34])) for _ in range(size)]
    laps = [(rng.choice(["work", "rest"]), rng.randint(29, 36)) for _ in range(min(12, size + rng.randint(0, 3)))]
    return {"plan": plan, "laps": laps, "tolerance": rng.randint(1, 3)}


def generate_wide(rng, size):
    tolerance = rng.choice([0, 1, 2, 4, 5, 6, 8, 10, 15])
    base = rng.choice([1, 10, 20, 45, 60, 90, 180, 300]) + tolerance
    times = [base, base + rng.choice([2, 5, 10]), base + rng.choice([15, 30, 60])]
    plan = [(rng.choice(["work", "rest"]), rng.choice(times)) for _ in range(size)]
    laps = []
    for kind, seconds in plan:
        for _ in range(rng.choice([0, 1, 1, 1, 1, 2])):
            error = rng.choice([0, 0, tolerance, tolerance + 1, tolerance + 2, rng.randint(0, tolerance)])
            recorded = kind if rng.random() < 0.75 else rng.choice(["work", "rest"])
            laps.append((recorded, max(1, seconds + rng.choice([-1, 1]) * error)))
    return {"plan": plan, "laps": laps, "tolerance": tolerance}
