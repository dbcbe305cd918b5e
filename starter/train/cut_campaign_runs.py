# A model wrote this function with switches, from examples/subjects.txt:221.
SUMMARY = (
    'Cuts a sequence of advertising slots, given by their prices, into runs for campaigns with the '
    'given budgets. The current campaign takes the next slot if it can afford it and its run has fewer '
    'than max_run slots, max_run being at least 1. Otherwise its run ends, and a new run starts for the '
    'campaign picked by budget left among those that can afford the slot. A slot that none can afford '
    'goes to an empty name, and neighbouring unsold slots form one run. Returns (campaign, amounts paid '
    'or prices unsold) for each run.'
)
RULES = {
    'HAND_OVER': (
        'Just before the pick by budget, the campaign that took the slot directly before, if any, is passed '
        'over if another is still considered.'
    ),
    'VOLUME': (
        'A slot that continues a run costs 1 less, but at least 1, also when checking whether it is '
        'affordable.'
    ),
    'SETUP': (
        'After paying for the first slot of a run, a campaign loses 1 more of its budget, not below 0; this '
        'counts neither for affordability nor among the amounts paid.'
    ),
    'REMNANT': (
        "When no run continues and no campaign can afford the slot's full price, it is offered to all for a "
        'new run at half its price, rounded up; if it still goes unsold, its full price is listed.'
    ),
    'PRICE_JUMP': (
        "A campaign's run ends before a slot whose given price is more than 2 above the given price of the "
        'slot before; a run of unsold slots is never split by this.'
    ),
    'NEWCOMERS': (
        'Campaigns that have had no run yet are preferred for a new run, if any can afford the slot; this '
        'comes before any other preference.'
    ),
}
CHOICES = {
    'RICHEST': (
        'On: The campaign with the most budget left is picked. Off: The campaign with the least budget left '
        'is picked.'
    ),
    'FIRST_TIE': (
        'On: With equal budgets the campaign listed first is picked. Off: With equal budgets the campaign '
        'listed last is picked.'
    ),
    'EXACT': (
        'On: A campaign can afford a cost equal to its budget left. Off: A campaign can afford only costs '
        'below its budget left.'
    ),
    'SHOW_UNSOLD': 'On: Unsold runs are returned too. Off: Unsold runs are left out at the end.',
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
def generate(rng, size):
    base = rng.randint(3, 5) + size * 2 // 3
    budgets = {name: base + rng.choice([0, 0, 0, -2, 3, 7]) for name in rng.sample(["cola", "bank", "shoe", "car"], rng.randint(2, 3))}
    return dict(prices=[rng.choice([1, 2, 2, 3, 3, 5, 6, 8]) for _ in range(size)], budgets=budgets, max_run=rng.randint(2, 3))
