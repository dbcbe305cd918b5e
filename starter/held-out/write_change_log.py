# A model wrote this function with switches, from examples/subjects.txt:41.
SUMMARY = (
    "Writes a vending machine's change log, with one entry for each of `amounts`. `coins` maps coin "
    'values to the counts in stock. For each amount, the machine makes one pass through the values from '
    'largest to smallest, and normally pays as many of each as fit and are in stock. Paid coins are gone '
    'for later amounts. An entry normally has one part for each value paid, made of the value and its '
    "count with 'x' between them, and the parts are joined by '+'. If no coin is paid, '0' stands in "
    "place of the parts. An unpaid rest above 0 follows after '?'. Returns the entries joined by spaces."
)
RULES = {
    'KEEP_ONE': (
        'In the pass from largest to smallest, the last coin in stock of a value is paid only if it '
        'settles exactly what is still due. This does not restrict anything paid after the pass.'
    ),
    'CARRY_DEBT': (
        'The unpaid rest of an entry is shown there and is added to the next amount handled, of which it '
        'counts as a part. Nothing else is carried over.'
    ),
    'ROUND_UP': (
        'If a rest is left after the pass from largest to smallest, one more coin is paid if possible, '
        'even the last of its value. It has the smallest value still in stock that is above the rest but '
        'at most twice the rest. It is counted with the other coins of its value, and no rest remains.'
    ),
    'BARE_SINGLE': 'A count of 1 is left out together with its \'x\'.',
    'MARK_EMPTY': 'A value whose last coin is paid in an entry has \'!\' at the end of its part.',
    'DITTO': (
        'An entry that pays at least one coin, and exactly the same coins as the entry directly before, '
        "has a single '=' in place of all its parts. Its own unpaid rest still follows."
    ),
}
CHOICES = {
    'SMALL_FIRST': (
        'On: An entry lists its values from smallest to largest. Off: An entry lists its values from '
        'largest to smallest.'
    ),
    'COUNT_FIRST': (
        "On: In a part, the count stands before the 'x' and the value after it. Off: In a part, the value "
        "stands before the 'x' and the count after it."
    ),
    'ALL_OR_NOTHING': (
        'On: If a rest would remain after all other rules, no coin is paid and the whole amount is the '
        'rest. Off: Coins are paid even if a rest remains.'
    ),
    'LOW_FIRST': (
        'On: Amounts are handled and written from lowest to highest. Off: Amounts are handled and written '
        'in input order.'
    ),
}

def write_change_log(amounts: list[int], coins: dict[int, int]) -> str:
    stock = dict(coins)
    entries = []
    if CARRY_DEBT:
        debt = 0
    if DITTO:
        previous = {}
    for amount in (sorted(amounts) if LOW_FIRST else amounts):
        if CARRY_DEBT:
            amount += debt
        rest = amount
        paid = {}
        for value in sorted(stock, reverse=True):
            count = min(rest // value, stock[value])
            if KEEP_ONE:
                if count and count == stock[value] and count * value != rest:
                    count -= 1
            if count:
                paid[value] = count
                rest -= count * value
        if ROUND_UP:
            above = [value for value in stock if rest < value <= 2 * rest and stock[value] > paid.get(value, 0)]
            if above:
                paid[min(above)] = paid.get(min(above), 0) + 1
                rest = 0
        if ALL_OR_NOTHING:
            if rest:
                paid, rest = {}, amount
        parts = []
        for value in (sorted(paid) if SMALL_FIRST else sorted(paid, reverse=True)):
            stock[value] -= paid[value]
            part = f"{paid[value]}x{value}" if COUNT_FIRST else f"{value}x{paid[value]}"
            if BARE_SINGLE:
                if paid[value] == 1:
                    part = str(value)
            if MARK_EMPTY:
                if not stock[value]:
                    part += "!"
            parts.append(part)
        entry = "+".join(parts) or "0"
        if DITTO:
            if paid and paid == previous:
                entry = "="
            previous = paid
        if CARRY_DEBT:
            debt = rest
        entries.append(f"{entry}?{rest}" if rest else entry)
    return " ".join(entries)


# The generator of its calls.
INPUTS = (
    '`amounts` is a non-empty list of whole numbers of at least 0, with repeats, and `coins` is a '
    'non-empty dict, in any order, from whole numbers of at least 1 to whole numbers of at least 0.'
)


def generate(rng, size):
    values = rng.choice([[5, 10, 20, 50], [5, 10, 25], [10, 20, 50]])
    amounts = []
    for _ in range(size):
        if amounts and rng.random() < 0.25:
            amounts.append(amounts[-1])
        else:
            amounts.append(rng.choice([5, 10, 15, 20, 25, 30, 35, 40, 45, 60, 70]))
    return dict(amounts=amounts, coins={value: rng.randint(1, 2 + size * 2 // 3) for value in values})


def generate_wide(rng, size):
    values = rng.choice([[1, 2, 5, 10, 20, 50, 100, 200], [1, 5, 10, 25, 50, 100], [10, 50, 100, 500], [2, 5, 10, 20]])
    values = rng.sample(values, rng.randint(rng.choice([1, 3, 3]), len(values)))
    unit, top = rng.choice([1, 5, min(values), min(values)]), max(values) * rng.choice([1, 2, 2, 4, 12])
    amounts = []
    for _ in range(size):
        amount = unit * rng.randint(0, top // unit + 1)
        amounts.append(amounts[-1] if amounts and rng.random() < 0.25 else amount)
    most = 2 + size * top // max(values) // 2
    return dict(amounts=amounts, coins={value: rng.randint(0, most) for value in values})
