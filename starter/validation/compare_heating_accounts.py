# A model wrote this function with switches, from examples/subjects.txt:223.
SUMMARY = (
    "Compares tenants' `stays` (name, first month, last month) with their `payments` (name, amount). "
    '`costs` gives the heating cost of each month, counted from 0, and only these months are handled. Each '
    "month's cost is normally divided in equal whole shares among the tenants present, each name counting "
    'once. The tenants have a sharing order, and the remainder goes 1 each to the first of those present. A '
    'month without tenants is normally charged to nobody. Returns (name, amount owed, balance) for each '
    'tenant, where the balance is the amount paid less the amount owed. Payments of other names are '
    'ignored.'
)
RULES = {
    'VACANCY': (
        'The cost of a month without tenants, including anything carried into it, is added to the next '
        "month's cost. After the last month of `costs` it is charged to nobody."
    ),
    'NEWCOMER': (
        'A tenant who was not present the month before is charged only half of their share, rounded up, if '
        'anyone now present was present in that month. The share includes any unit of the remainder, and '
        'the rest is charged to nobody.'
    ),
    'ROTATE': (
        'After each month, the tenants who were given a unit of the remainder move to the end of the '
        'sharing order, keeping their order.'
    ),
    'LEAVING_FEE': (
        'A tenant who was present the month before and is not present now is charged 1 in this month.'
    ),
    'SOLE_CAP': (
        'A tenant who is alone in a month is charged only half its cost, including anything carried into '
        "it, rounded up. The rest is added to the next month's cost, and after the last month of `costs` is "
        'charged to nobody.'
    ),
    'DOUBLE_PAYMENT': (
        "A payment is ignored if its amount equals that of the same tenant's previous listed payment."
    ),
}
CHOICES = {
    'LAST_MONTH': (
        'On: A tenant is present in the last month of a stay. Off: A tenant has left by the last month of a '
        'stay.'
    ),
    'BY_NAME': (
        'On: The sharing order starts alphabetical. Off: The sharing order starts in order of first listing '
        'in `stays`.'
    ),
    'FOLD_CASE': (
        "On: The payments' names are put in lower case first. Off: The payments' names are used as written."
    ),
    'DEBTORS_FIRST': (
        'On: The result is sorted by rising balance, and on ties by first listing in `stays`. Off: The '
        'result is in order of first listing in `stays`.'
    ),
}

def compare_heating_accounts(stays: list[tuple[str, int, int]], payments: list[tuple[str, int]], costs: list[int]) -> list[tuple[str, int, int]]:
    owed = {name: 0 for name, _, _ in stays}
    order = sorted(owed) if BY_NAME else list(owed)
    if VACANCY or SOLE_CAP:
        carried = 0
    if NEWCOMER or LEAVING_FEE:
        before = set()
    for month, cost in enumerate(costs):
        here = {name for name, first, last in stays if first <= month and (month <= last if LAST_MONTH else month < last)}
        if VACANCY or SOLE_CAP:
            cost, carried = cost + carried, 0
        if VACANCY:
            if not here:
                carried = cost
        if SOLE_CAP:
            if len(here) == 1:
                cost, carried = (cost + 1) // 2, cost // 2
        present = [name for name in order if name in here]
        for place, name in enumerate(present):
            share = cost // len(present) + (place < cost % len(present))
            if NEWCOMER:
                if name not in before and before & here:
                    share = (share + 1) // 2
            owed[name] += share
        if ROTATE:
            if present:
                extra = present[:cost % len(present)]
                order = [name for name in order if name not in extra] + extra
        if LEAVING_FEE:
            for name in before - here:
                owed[name] += 1
        if NEWCOMER or LEAVING_FEE:
            before = here
    paid = {name: [] for name in owed}
    for name, amount in payments:
        if FOLD_CASE:
            name = name.lower()
        if name in paid:
            if DOUBLE_PAYMENT:
                if paid[name][-1:] == [amount]:
                    continue
            paid[name].append(amount)
    rows = [(name, total, sum(paid[name]) - total) for name, total in owed.items()]
    return sorted(rows, key=lambda row: row[2]) if DEBTORS_FIRST else rows


# The generator of its calls.
INPUTS = (
    '`stays` is a non-empty list of (lower-case name, first, last) with whole numbers 0 <= first <= last, '
    'where names may repeat and months may lie beyond `costs`; `payments` is a possibly empty list of pairs '
    "of a name in any case, not always a tenant's, and a whole number of at least 1; `costs` is a non-empty "
    'list of whole numbers of at least 0.'
)


def generate(rng, size):
    names = rng.sample(["ann", "bo", "cy", "dee", "eli"], rng.randint(2, 4))
    stays = []
    for name in names + rng.sample(names, rng.randint(0, 1)):
        first = rng.randint(0, size * 2 // 3)
        stays.append((name, first, first + rng.randint(1, 2 + size // 3)))
    payments = [(rng.choice(names), rng.choice([5, 10, 10])) for _ in range(rng.randint(2, 5))]
    payments = [(name.capitalize() if rng.random() < 0.15 else name, amount) for name, amount in payments]
    return dict(stays=stays, payments=payments, costs=[rng.choice([4, 5, 7, 7, 9, 11]) for _ in range(size)])


def generate_wide(rng, size):
    names = ["maria", "tom", "yusuf", "li", "christopher", "eve", "noor", "pavel", "zoe", "amelia"]
    stranger, *names = rng.sample(names, rng.randint(2, 8))
    stays = []
    for name in names + rng.choices(names, k=rng.randint(0, 3)):
        first = rng.randint(0, size * 3 // 4)
        stays.append((name, first, first + rng.randint(0, 2 + size // 2)))
    top = rng.choice([12, 30, 90, 250])
    amounts = [rng.randint(1, top) for _ in range(3)]
    payments = []
    for _ in range(rng.randint(0, 12)):
        name = rng.choice(names * 4 + [stranger])
        payments.append((rng.choice([name] * 10 + [name.title(), name.upper()]), rng.choice(amounts)))
    costs = [0 if rng.random() < 0.06 else rng.randint(1, top) for _ in range(size)]
    return dict(stays=stays, payments=payments, costs=costs)
