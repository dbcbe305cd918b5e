# A model wrote this function with switches, from examples/subjects.txt:220.
SUMMARY = (
    "Cuts a subscription's days into bills. Each entry of days is that day's price, or 0 for a paused "
    'day. Days are added in order to the open bill, which is closed once it has period counted days; '
    "paused days never open a bill. A bill's amount is the sum of its days' charges, normally their "
    'prices. A bill still open at the end is closed too. Returns (first day, last day, amount) for each '
    'bill, with days numbered from 0; the last day is the last one added.'
)
RULES = {
    'UPGRADE_CUTS': (
        'A day whose price is above the price of the latest earlier paid day, in any bill, closes the open '
        'bill, if any, and opens a new one.'
    ),
    'NO_DOWNGRADE': 'A paid day is charged at least the price of its bill\'s first day, before any discount.',
    'CANCEL': 'A paused day directly after a paused day closes the open bill, if any, and is not added.',
    'WELCOME': (
        'A paid day directly after a paused day, whether or not that one is in a bill, is charged 1 less, '
        'as the last change to its charge.'
    ),
    'CATCH_UP': (
        'A bill directly after one that was closed with fewer than period counted days takes 1 counted day '
        'more to fill.'
    ),
    'LOYALTY': (
        "A bill's own amount is 1 lower, not below 0, if it starts on the day after the last day added to "
        'the bill before it.'
    ),
}
CHOICES = {
    'PAUSE_COUNTS': (
        'On: A paused day added to a bill is a counted day. Off: Only paid days are counted days.'
    ),
    'HOLDING_FEE': 'On: A paused day added to a bill is charged 1. Off: A paused day is charged nothing.',
    'END_AFTER': (
        'On: The returned last day is raised by 1. Off: The returned last day is the last day added.'
    ),
    'RUNNING': 'On: Each amount is shown as the total so far. Off: Each amount is shown on its own.',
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
def generate(rng, size):
    days = []
    while len(days) < size:
        price = rng.choice([0, 0, 3, 3, 5, 8])
        days += [price] * rng.choice([1, 1, 2] if price == 0 else [1, 2, 3])
    return {"days": days[:size], "period": rng.randint(2, 4)}
