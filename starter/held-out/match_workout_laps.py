# A model wrote this function with switches, from examples/subjects.txt:115.
SUMMARY = (
    'Matches the steps (kind, seconds) of a planned workout with the recorded laps (kind, seconds), '
    'which are numbered from 0. Steps are handled one by one. Each takes an unused lap of its kind '
    'whose seconds are within tolerance of its target, which is its planned seconds, or else stays '
    'unmatched. Returns, for each step in plan order, (lap number, lap seconds minus planned seconds) '
    'or None.'
)
RULES = {
    'IN_ORDER': (
        'Of the laps that qualify in any way, only those beyond the lap matched most recently are '
        'considered, if there are any: higher numbers when steps are handled from first to last, lower ones '
        'otherwise. This comes before any preference for closeness.'
    ),
    'DRIFT': (
        "A step's target is shifted by the difference (lap minus planned seconds) of the most recent match "
        'of its kind, if there is one.'
    ),
    'WIDEN': (
        'The tolerance is 1 higher for each step left unmatched since the most recent match, or since the '
        'start.'
    ),
    'OTHER_KIND': (
        'A step for which no lap of its kind qualifies considers the unused laps of the other kind whose '
        "seconds equal its target exactly; a match counts under the step's kind."
    ),
    'LONG_REST': 'For a rest step, a lap of its kind above the target qualifies however long it is.',
    'SKIP_USED': (
        'When a step is matched with a lap exactly 2 numbers away from the lap matched most recently, the '
        'lap between them counts as used from then on.'
    ),
}
CHOICES = {
    'INCLUSIVE': (
        'On: A distance equal to the tolerance is within it. Off: Only a distance below the tolerance is '
        'within it.'
    ),
    'CLOSEST': (
        'On: Of the laps considered, only those closest to the target remain for the final pick. Off: All '
        'laps considered remain for the final pick.'
    ),
    'LOW_LAP': 'On: The final pick is the lowest lap number. Off: The final pick is the highest lap number.',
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
def generate(rng, size):
    plan = [(rng.choice(["work", "rest"]), rng.choice([30, 32, 34])) for _ in range(size)]
    laps = [(rng.choice(["work", "rest"]), rng.randint(29, 36)) for _ in range(min(12, size + rng.randint(0, 3)))]
    return {"plan": plan, "laps": laps, "tolerance": rng.randint(1, 3)}
