# A model wrote this function with switches, from examples/subjects.txt:219.
SUMMARY = (
    'Decides which calls (zone, minutes) a prepaid plan accepts, in order. bundles lists (zone, '
    'minutes), numbered from 0. A call draws its minutes from the bundles of its zone, emptying each '
    'before going to the next, and pays for the rest from credit at 1 per minute. If the credit does '
    'not cover that, the call is refused and nothing is drawn. Returns for each call (minutes from '
    'bundles, credit paid) or None, and the minutes left in each bundle.'
)
RULES = {
    'REDIAL': 'A call directly after an accepted call to the same zone needs 1 minute less, but at least 1.',
    'BORROW': (
        'After its own bundles, a call draws as many whole call minutes as it still needs and can get from '
        'the lowest-numbered bundle of another zone that has at least 2 minutes left, at 2 bundle minutes '
        'each; only that one bundle is used, and the result counts call minutes.'
    ),
    'OVERDRAFT': (
        'Once per plan, a call that is not barred, is not covered and would be covered with 1 more credit '
        'is accepted; it counts as paying its full cost and leaves the credit at 0.'
    ),
    'SETUP': 'A call that draws nothing from any bundle costs 1 more.',
    'SWEEP': (
        'After an accepted call, each bundle that it drew from and left with exactly 1 minute is emptied, '
        'and the credit grows by 1 for each.'
    ),
    'BAR': (
        'After a call is refused for lack of credit, the next call to that zone, whenever it comes, is '
        'refused unless it costs no credit, even if an overdraft is available; this bar ends with that call '
        'and is not renewed by it.'
    ),
}
CHOICES = {
    'SMALL_FIRST': (
        "On: A zone's bundles are drawn from by rising minutes left, position deciding ties. Off: A zone's "
        'bundles are drawn from by position alone.'
    ),
    'FROM_END': (
        "On: By position, a zone's later bundles come first. Off: By position, a zone's earlier bundles "
        'come first.'
    ),
    'SPEND_ALL': (
        'On: A cost equal to the credit is covered. Off: A cost above 0 must be below the credit to be '
        'covered.'
    ),
    'SHOW_CREDIT': (
        'On: An accepted call shows the credit left at its very end in place of the credit paid. Off: An '
        'accepted call shows the credit paid.'
    ),
}

from typing import Optional


def accept_calls(calls: list[tuple[str, int]], bundles: list[tuple[str, int]], credit: int) -> tuple[list[Optional[tuple[int, int]]], list[int]]:
    left = [minutes for _, minutes in bundles]
    results = []
    if OVERDRAFT:
        overdrawn = False
    if BAR:
        barred = set()
    for zone, minutes in calls:
        if REDIAL:
            if results and results[-1] and calls[len(results) - 1][0] == zone:
                minutes = max(1, minutes - 1)
        own = [i for i, bundle in enumerate(bundles) if bundle[0] == zone]
        if FROM_END:
            own.reverse()
        if SMALL_FIRST:
            own.sort(key=lambda i: left[i])
        after = list(left)
        cost = minutes
        for i in own:
            drawn = min(cost, after[i])
            after[i] -= drawn
            cost -= drawn
        if BORROW:
            others = [i for i in range(len(left)) if i not in own and left[i] >= 2]
            if others:
                drawn = min(cost, left[others[0]] // 2)
                after[others[0]] -= 2 * drawn
                cost -= drawn
        covered = minutes - cost
        if SETUP:
            if not covered:
                cost += 1
        if BAR:
            if zone in barred:
                barred.remove(zone)
                if cost:
                    results.append(None)
                    continue
        lacking = cost - credit if SPEND_ALL else cost + 1 - credit
        accepted = not cost or lacking <= 0
        if OVERDRAFT:
            if not accepted and lacking == 1 and not overdrawn:
                accepted = overdrawn = True
                credit = cost
        if not accepted:
            results.append(None)
            if BAR:
                barred.add(zone)
            continue
        credit -= cost
        if SWEEP:
            for i in range(len(left)):
                if after[i] == 1 < left[i]:
                    after[i] = 0
                    credit += 1
        left = after
        results.append((covered, credit if SHOW_CREDIT else cost))
    return results, left


# The generator of its calls.
def generate(rng, size):
    calls = [(rng.choice(["home", "home", "eu", "eu", "us"]), rng.choice([1, 2, 2, 3, 4, 6, 9])) for _ in range(size)]
    zones = ["home", "home", "eu"] + [rng.choice(["home", "eu"]) for _ in range(rng.randint(0, 1))]
    rng.shuffle(zones)
    base = 2 + size // 4
    return {"calls": calls, "bundles": [(zone, base + rng.choice([0, 0, 1, 3])) for zone in zones], "credit": rng.randint(2, 4 + size // 2)}
