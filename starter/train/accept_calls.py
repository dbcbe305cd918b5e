# A model wrote this function with switches, from examples/subjects.txt:219.
SUMMARY = (
    "Decides which `calls` (zone, minutes) a prepaid plan accepts, in order. `bundles` lists the plan's "
    'bundles (zone, minutes). A call draws its minutes from the bundles of its zone, emptying each before '
    'going to the next. The remaining minutes normally cost 1 each, paid from the credit, which starts at '
    '`credit`. If the credit does not cover the cost, the call is normally refused. A refused call draws '
    'and pays nothing. Returns two lists. The first has None for each refused call and (call minutes drawn '
    'from bundles, a credit figure) for each accepted one. The second has the minutes left in each bundle, '
    'in input order.'
)
RULES = {
    'REDIAL': 'A call directly after an accepted call to the same zone needs 1 minute less, but at least 1.',
    'BORROW': (
        'After the bundles of its own zone, a call draws from the first listed bundle of another zone that '
        'has at least 2 minutes left, and from no further one. Each call minute uses 2 minutes of that '
        'bundle. The call draws as many whole call minutes as it still needs and can get.'
    ),
    'OVERDRAFT': (
        'Once per plan, a call whose cost is not covered, but would be with 1 more credit, is accepted, '
        'unless another rule refuses it. The call counts as paying its full cost and leaves the credit at '
        '0.'
    ),
    'SETUP': 'A call that draws nothing from any bundle costs 1 more.',
    'SWEEP': (
        'After an accepted call, each bundle that it drew from and left with exactly 1 minute is emptied, '
        'and the credit grows by 1 for each.'
    ),
    'BAR': (
        'After a call is refused for lack of credit, the next call to that zone, whenever it comes, is '
        'refused unless it costs no credit. No other rule can save it. This bar ends with that next call '
        'and is not renewed by it.'
    ),
}
CHOICES = {
    'SMALL_FIRST': (
        "On: A zone's bundles are drawn from by rising minutes left, and their position in `bundles` "
        "decides only ties. Off: Only their position in `bundles` decides the order in which a zone's "
        'bundles are drawn from.'
    ),
    'FROM_END': (
        "On: Where position decides between a zone's bundles, the one listed later is drawn from first. "
        "Off: Where position decides between a zone's bundles, the one listed earlier is drawn from first."
    ),
    'SPEND_ALL': (
        'On: A cost is covered if it is at most the credit. Off: A cost is covered only if it is 0 or below '
        'the credit.'
    ),
    'SHOW_CREDIT': (
        'On: The credit figure of an accepted call is the credit left at its very end. Off: The credit '
        'figure of an accepted call is the credit paid for it.'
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
INPUTS = (
    '`calls` is a non-empty list of pairs of a lower-case word and a whole number of at least 1; `bundles` '
    'is a possibly empty list of pairs of a lower-case word and a whole number of at least 0, in which a '
    'called zone may repeat or be missing; `credit` is a whole number of at least 0.'
)


def generate(rng, size):
    calls = [(rng.choice(["home", "home", "eu", "eu", "us"]), rng.choice([1, 2, 2, 3, 4, 6, 9])) for _ in range(size)]
    zones = ["home", "home", "eu"] + [rng.choice(["home", "eu"]) for _ in range(rng.randint(0, 1))]
    rng.shuffle(zones)
    bundles = [(zone, 2 + size // 4 + rng.choice([0, 0, 1, 3])) for zone in zones]
    return {"calls": calls, "bundles": bundles, "credit": rng.randint(2, 4 + size // 2)}


def generate_wide(rng, size):
    zones = ["local", "mobile", "asia", "canada", "africa", "landline", "international", "uk", "roaming"]
    zones = rng.sample(zones, rng.randint(2, 5))
    scale = rng.choice([1, 1, 2, 3, 6, 10])
    calls = [(rng.choice(zones + zones[:1]), rng.randint(1, rng.choice([3, 9]) * scale)) for _ in range(size)]
    bundles = []
    for _ in range(rng.choice([0, 1, 2, 3, 3, 4, 4, 5, 6, 7, 8])):
        zone, minutes = rng.choice(calls)
        minutes = rng.choice([minutes + 1] * 3 + [rng.randint(1, (5 + size // 3) * scale)] * 8 + [0])
        bundles.append((rng.choice([zone, zones[0], rng.choice(zones)]), minutes))
    credit = rng.choice([rng.choice(calls)[1] - 1, rng.randint(0, (5 + size) * scale)])
    return {"calls": calls, "bundles": bundles, "credit": credit}
