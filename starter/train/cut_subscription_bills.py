# A model wrote this function with switches, from examples/subjects.txt:220.
SUMMARY = (
    "Cuts a subscription's `days`, numbered from 0, into bills. Each entry is the price of a paid day, or 0 "
    'for a paused day. Days are normally added in order to the open bill. If no bill is open, a paid day '
    'opens one and a paused day is in no bill. A bill is normally closed once it has `period` counted days, '
    "and paid days are always counted. A bill still open at the end is closed too. A bill's amount is "
    "normally the sum of its days' charges, and a paid day is normally charged its price. Returns (first "
    'day, end day, amount shown) for each bill.'
)
RULES = {
    'UPGRADE_CUTS': (
        'A day whose price is above the price of the latest earlier paid day, in any bill, closes the open '
        'bill, if any, and opens a new one.'
    ),
    'NO_DOWNGRADE': 'A paid day is charged at least the price of its bill\'s first day, before any discount.',
    'CANCEL': (
        'A paused day directly after a paused day closes the open bill, if any, and is not added to any '
        'bill.'
    ),
    'WELCOME': (
        'A paid day directly after a paused day is charged 1 less, as the last change to its charge. The '
        'paused day need not be in a bill.'
    ),
    'CATCH_UP': (
        'A bill is closed at `period` plus 1 counted days, not at `period`, if the bill before it was '
        'closed with fewer than `period` counted days.'
    ),
    'LOYALTY': (
        "A bill's own amount is 1 lower, not below 0, if its first day directly follows the last day added "
        'to the bill before it.'
    ),
}
CHOICES = {
    'PAUSE_COUNTS': (
        'On: A paused day added to a bill is a counted day. Off: Only paid days are counted days.'
    ),
    'HOLDING_FEE': 'On: A paused day added to a bill is charged 1. Off: A paused day is charged nothing.',
    'END_AFTER': (
        "On: A bill's end day is the last day added to it plus 1. Off: A bill's end day is the last day "
        'added to it.'
    ),
    'RUNNING': (
        'On: The amount shown for a bill is the total of all bills so far, this one included. Off: The '
        'amount shown for a bill is its own amount.'
    ),
}

def cut_subscription_bills(days: list[int], period: int) -> list[tuple[int, int, int]]:
    groups = []
    counts = []
    is_open = False
    for day, price in enumerate(days):
        if UPGRADE_CUTS:
            paid = [earlier for earlier in days[:day] if earlier]
            if paid and price > paid[-1]:
                is_open = False
        if CANCEL:
            if day and not price and not days[day - 1]:
                is_open = False
        if not is_open:
            if not price:
                continue
            groups.append([])
            counts.append(0)
        groups[-1].append(day)
        if PAUSE_COUNTS:
            counts[-1] += 1
        else:
            counts[-1] += price > 0
        length = period
        if CATCH_UP:
            if len(counts) > 1 and counts[-2] < period:
                length += 1
        is_open = counts[-1] < length
    bills = []
    for index, group in enumerate(groups):
        amount = 0
        for day in group:
            charge = days[day]
            if NO_DOWNGRADE:
                if charge:
                    charge = max(charge, days[group[0]])
            if WELCOME:
                if charge and day and not days[day - 1]:
                    charge -= 1
            if HOLDING_FEE:
                if not days[day]:
                    charge = 1
            amount += charge
        if LOYALTY:
            if index and groups[index - 1][-1] == group[0] - 1:
                amount = max(0, amount - 1)
        if RUNNING:
            if bills:
                amount += bills[-1][2]
        bills.append((group[0], group[-1] + 1 if END_AFTER else group[-1], amount))
    return bills


# The generator of its calls.
INPUTS = (
    '`days` is a non-empty list of whole numbers of at least 0, and `period` is a whole number of at least '
    '1.'
)


def generate(rng, size):
    days = []
    while len(days) < size:
        price = rng.choice([0, 0, 3, 3, 5, 8])
        days += [price] * rng.choice([1, 1, 2] if price == 0 else [1, 2, 3])
    return {"days": days[:size], "period": rng.randint(2, 4)}


def generate_wide(rng, size):
    period = rng.choice([1, 2, 3, 5, 5, 6, 7, 7, 10, 14, 30])
    prices = rng.sample([1, 2, 4, 6, 9, 10, 12, 15, 25, 40, 99, 150], rng.randint(2, 4))
    length = size + rng.randint(0, 2 * period)
    days = []
    while len(days) < length:
        if rng.random() < 0.35:
            days += [0] * rng.choice([1, 1, 1, 2, 2, 4])
        days += [rng.choice(prices)] * rng.choice([1, 2, rng.randint(1, period), period + 1])
    return {"days": days[:length], "period": period}
