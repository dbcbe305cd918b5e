# A model wrote this function with switches, from examples/subjects.txt:221.
SUMMARY = (
    'Cuts a sequence of advertising slots, given by their `prices`, into runs for campaigns, which pay from '
    'their `budgets`. A slot normally costs its price. The campaign that took the slot directly before '
    'normally continues its run if it can afford the slot and the run has fewer than `max_run` slots. '
    'Otherwise a new run starts, for a campaign picked by budget left among all that can afford the slot. A '
    'slot that none can afford goes unsold, and neighbouring unsold slots form one run. Returns runs in '
    "order, each as (campaign, amounts paid for its slots). An unsold run, if it is listed, is ('', prices "
    'of its slots).'
)
RULES = {
    'HAND_OVER': (
        'For a new run, the campaign that took the slot directly before is passed over if another can still '
        'be picked. This comes after any other preference, just before budgets are compared.'
    ),
    'VOLUME': (
        "A slot that continues a campaign's run costs 1 less than its price, but at least 1. The campaign "
        'only has to afford this lower cost.'
    ),
    'SETUP': (
        'After paying for the first slot of a run, a campaign loses 1 more of its budget, not below 0. It '
        'does not have to afford this loss, and the loss is not listed among the amounts paid.'
    ),
    'REMNANT': (
        "If no run continues and no campaign can afford a slot's full price, the slot is offered to all for "
        'a new run at half its price, rounded up. A slot that still goes unsold keeps its full price.'
    ),
    'PRICE_JUMP': (
        "A campaign's run ends before a slot whose given price is more than 2 above the given price of the "
        'slot before. A run of unsold slots is never split by this.'
    ),
    'NEWCOMERS': (
        'A new run goes to a campaign that has had no run yet, if any of those can afford the slot. This '
        'comes before any other preference.'
    ),
}
CHOICES = {
    'RICHEST': (
        'On: Of the campaigns that can be picked for a new run, the one with the most budget left is picked. '
        'Off: Of the campaigns that can be picked for a new run, the one with the least budget left is '
        'picked.'
    ),
    'FIRST_TIE': (
        'On: Of campaigns with equal budgets left, the one listed first in `budgets` is picked. Off: Of '
        'campaigns with equal budgets left, the one listed last in `budgets` is picked.'
    ),
    'EXACT': (
        'On: A campaign can afford a cost equal to its budget left. Off: A campaign can afford only costs '
        'below its budget left.'
    ),
    'SHOW_UNSOLD': (
        'On: Unsold runs are listed in the result. Off: Unsold runs are left out of the finished result.'
    ),
}

def cut_campaign_runs(prices: list[int], budgets: dict[str, int], max_run: int) -> list[tuple[str, list[int]]]:
    left = dict(budgets)
    runs = []
    for index, price in enumerate(prices):
        current = runs[-1][0] if runs else ""
        funds = {name: budget if EXACT else budget - 1 for name, budget in left.items()}
        cost = max(1, price - 1) if VOLUME else price
        continues = bool(current) and len(runs[-1][1]) < max_run and funds[current] >= cost
        if PRICE_JUMP:
            if index and price - prices[index - 1] > 2:
                continues = False
        if continues:
            left[current] -= cost
            runs[-1][1].append(cost)
            continue
        cost = price
        if REMNANT:
            if all(fund < price for fund in funds.values()):
                cost = (price + 1) // 2
        options = [name for name in funds if funds[name] >= cost]
        if not options:
            if current or not runs:
                runs.append(("", []))
            runs[-1][1].append(price)
            continue
        if NEWCOMERS:
            options = [name for name in options if all(name != other for other, _ in runs)] or options
        if HAND_OVER:
            options = [name for name in options if name != current] or options
        if not FIRST_TIE:
            options.reverse()
        chosen = max(options, key=left.get) if RICHEST else min(options, key=left.get)
        left[chosen] -= cost
        if SETUP:
            left[chosen] = max(0, left[chosen] - 1)
        runs.append((chosen, [cost]))
    return runs if SHOW_UNSOLD else [run for run in runs if run[0]]


# The generator of its calls.
INPUTS = (
    '`prices` is a non-empty list of whole numbers of at least 1, `budgets` is a non-empty dict from '
    'lower-case words to whole numbers of at least 0, and `max_run` is a whole number of at least 1.'
)


def generate(rng, size):
    base = rng.randint(3, 5) + size * 2 // 3
    names = rng.sample(["cola", "bank", "shoe", "car"], rng.randint(2, 3))
    budgets = {name: base + rng.choice([0, 0, 0, -2, 3, 7]) for name in names}
    prices = [rng.choice([1, 2, 2, 3, 3, 5, 6, 8]) for _ in range(size)]
    return dict(prices=prices, budgets=budgets, max_run=rng.randint(2, 3))


def generate_wide(rng, size):
    pool = ["airline", "pizza", "insurance", "gym", "phone", "toys", "supermarket", "cinema", "tea"]
    names = rng.sample(pool, rng.randint(1, 6))
    unit = rng.choice([1, 1, 3, 5, 10, 40])
    tariff = [unit + extra for extra in (0, 0, 1, 2, 3)] + [2 * unit, rng.randint(2, 6) * unit]
    prices = [rng.choice(tariff) for _ in range(size)]
    base = max(tariff) + sum(prices) * rng.choice([1, 2, 3, 4]) // (4 * len(names))
    budgets = {name: rng.choice([base] * 5 + [0, base // 2, base + unit, sum(prices[:3])]) for name in names}
    return dict(prices=prices, budgets=budgets, max_run=rng.choice([1, 2, 3, 4, 4, 5, 6, 8]))
