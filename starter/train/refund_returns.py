# A model wrote this function with switches, from examples/subjects.txt:222.
SUMMARY = (
    'Refunds `returns` (item, quantity) from the cash in a `till`. `purchases` lists (item, quantity, unit '
    'price). Returns wait in a queue and are handled one by one, unit by unit. Each unit is matched with a '
    "purchase of its item that has units left, and is normally due that purchase's price. If the available "
    'cash, normally all that is left in the till, covers what is due, it is paid and one unit of the '
    'purchase is used up. A return ends at its first unit that has no match or is not paid in full. Returns '
    '(item, list of the amounts paid for its units) for each return in the order handled, and the units '
    'left of each purchase. A unit that gets nothing has no amount in the list.'
)
RULES = {
    'FEE': 'Each unit of a return after its first is due 1 less, but at least 1.',
    'SAME_RECEIPT': (
        'A unit is matched with the purchase of its item from which a unit was last used up, in any return, '
        'if that purchase has units left and no rule sets it aside for this return. This comes before any '
        'choice by price or listing order.'
    ),
    'WHOLE': (
        'If at the start of a return some purchases of its item each have enough units left for all of it, '
        'the other purchases are set aside for that return.'
    ),
    'RESERVE': (
        'While other returns are still waiting in the queue, the available cash is 2 less than what is left '
        'in the till.'
    ),
    'REQUEUE': (
        'A return ends after 2 of its units are paid in full, if it has more units and other returns are '
        'waiting. The rest goes to the end of the queue as a new return, with its own entry in the result.'
    ),
    'FREQUENT': (
        'A unit is due 1 less, but at least 1, if an earlier entry of the result for the same item was paid '
        'anything. This comes on top of any other deduction.'
    ),
}
CHOICES = {
    'CHEAPEST': (
        'On: Of the purchases that remain possible for a unit, one with the lowest price is matched. Off: '
        'Of the purchases that remain possible for a unit, one with the highest price is matched.'
    ),
    'OLDEST': (
        'On: Of possible purchases with equal price, the one listed first is matched. Off: Of possible '
        'purchases with equal price, the one listed last is matched.'
    ),
    'PARTIAL': (
        'On: A unit that the available cash does not cover gets all the available cash, if that is above 0, '
        'and then uses up one unit of its purchase. Off: A unit that the available cash does not cover gets '
        'nothing, and uses up no unit of its purchase.'
    ),
    'SMALL_FIRST': (
        'On: The queue of returns starts sorted by rising quantity, in input order on ties. Off: The queue '
        'of returns starts in input order.'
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
INPUTS = (
    '`returns` is a non-empty list of pairs of a lower-case word and a whole number of at least 1, '
    '`purchases` is a non-empty list of triples of a lower-case word and two whole numbers of at least 1, '
    'words may repeat or occur in only one of the lists, and `till` is a whole number of at least 0.'
)


def generate(rng, size):
    returns = [(rng.choice(["mug"] * 5 + ["hat"] * 4 + ["pen"]), rng.choice([1, 1, 2, 3, 4])) for _ in range(size)]
    items = ["mug", "mug", "mug", "hat", "hat"]
    rng.shuffle(items)
    purchases = [(item, rng.randint(1, 3 + size // 3), rng.choice([3, 5, 5])) for item in items]
    return {"returns": returns, "purchases": purchases, "till": rng.randint(2 * size + 2, 6 * size + 4)}


def generate_wide(rng, size):
    pool = ["kettle", "towel", "lamp", "candle", "notebook", "socks", "plate", "umbrella", "battery", "cushion"]
    items = rng.sample(pool, rng.randint(1, 2 + size // 8))
    most = rng.choice([3, 5, 8, 12])
    returns = [(rng.choice(items if rng.random() < 0.93 else pool), rng.randint(1, most)) for _ in range(size)]
    top = rng.choice([3, 8, 15, 40, 120])
    prices = [rng.randint(1, top) for _ in range(3)]
    count = rng.randint(len(items), 8 + size // 6)
    stock = most + 3 * size * most // (2 * count)
    purchases = [(rng.choice(items), rng.randint(1, stock), rng.choice(prices)) for _ in range(count)]
    worth = sum(quantity for _, quantity in returns) * sum(prices) // 3
    till = rng.randint(0, 2) if rng.random() < 0.06 else rng.randint(worth // 3, worth * 5 // 4 + 2)
    return {"returns": returns, "purchases": purchases, "till": till}
