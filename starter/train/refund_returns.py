# A model wrote this function with switches, from examples/subjects.txt:222.
SUMMARY = (
    'Refunds returns (item, quantity) from the cash in a till. purchases lists (item, quantity, unit '
    'price). Returns are handled one by one, and unit by unit: each unit is matched with a purchase of '
    'its item that has units left, and is due that price. If the till covers what is due, it is paid '
    'and the purchased unit is used up. A return ends at its first unit that has no match or is not '
    'paid in full. Returns (item, amounts paid per unit) for each return in the order handled, and the '
    'units left of each purchase.'
)
RULES = {
    'FEE': 'Each unit of a return after its first is due 1 less, but at least 1.',
    'SAME_RECEIPT': (
        'A unit is matched with the purchase last used for its item, in any return, if that has units left '
        'and is considered for this return; this comes before price and listing order.'
    ),
    'WHOLE': (
        'At the start of a return, if some purchases of the item have enough units left for all of it, only '
        'those are considered for that return.'
    ),
    'RESERVE': 'While other returns are still waiting, 2 of the cash in the till is not available.',
    'REQUEUE': (
        'When a return has had 2 units paid in full and has more, and other returns are waiting, it ends, '
        'and the rest goes to the end of the queue as a new return.'
    ),
    'FREQUENT': (
        'A unit is due 1 less, but at least 1 and on top of any other deduction, if an earlier entry of the '
        'result for its item, even the first part of the same return, was paid anything.'
    ),
}
CHOICES = {
    'CHEAPEST': (
        'On: The considered purchase with the lowest price is matched. Off: The considered purchase with '
        'the highest price is matched.'
    ),
    'OLDEST': (
        'On: At equal price the purchase listed first is matched. Off: At equal price the purchase listed '
        'last is matched.'
    ),
    'PARTIAL': (
        'On: A unit that is not covered gets all the available cash, if that is above 0, and is then used '
        'up. Off: A unit that is not covered gets nothing.'
    ),
    'SMALL_FIRST': (
        'On: Returns are first sorted by rising quantity, in input order on ties. Off: Returns start in '
        'input order.'
    ),
}

def refund_returns(returns: list[tuple[str, int]], purchases: list[tuple[str, int, int]], till: int) -> tuple[list[tuple[str, list[int]]], list[int]]:
    queue = sorted(returns, key=lambda entry: entry[1]) if SMALL_FIRST else list(returns)
    left = [quantity for _, quantity, _ in purchases]
    refunds = []
    if SAME_RECEIPT:
        latest = {}
    while queue:
        item, quantity = queue.pop(0)
        own = [i for i, purchase in enumerate(purchases) if purchase[0] == item]
        if WHOLE:
            own = [i for i in own if left[i] >= quantity] or own
        paid = []
        while len(paid) < quantity:
            if REQUEUE:
                if len(paid) == 2 and queue:
                    queue.append((item, quantity - 2))
                    break
            options = [i for i in own if left[i] > 0]
            if not options:
                break
            if SAME_RECEIPT:
                options = [i for i in options if i == latest.get(item)] or options
            chosen = min(options, key=lambda i: (purchases[i][2] if CHEAPEST else -purchases[i][2], i if OLDEST else -i))
            due = purchases[chosen][2]
            if FEE:
                if paid:
                    due = max(1, due - 1)
            if FREQUENT:
                if any(other == item and amounts for other, amounts in refunds):
                    due = max(1, due - 1)
            available = till
            if RESERVE:
                if queue:
                    available -= 2
            if (available <= 0 if PARTIAL else available < due):
                break
            paid.append(min(due, available))
            till -= paid[-1]
            left[chosen] -= 1
            if SAME_RECEIPT:
                latest[item] = chosen
            if paid[-1] < due:
                break
        refunds.append((item, paid))
    return refunds, left


# The generator of its calls.
def generate(rng, size):
    returns = [(rng.choice(["mug"] * 5 + ["hat"] * 4 + ["pen"]), rng.choice([1, 1, 2, 3, 4])) for _ in range(size)]
    items = ["mug", "mug", "mug", "hat", "hat"]
    rng.shuffle(items)
    purchases = [(item, rng.randint(1, 3 + size // 3), rng.choice([3, 5, 5])) for item in items]
    return {"returns": returns, "purchases": purchases, "till": rng.randint(2 * size + 2, 6 * size + 4)}
