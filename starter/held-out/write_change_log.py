# A model wrote this function with switches, from examples/subjects.txt:41.
SUMMARY = (
    "Writes a vending machine's change log. For each amount in turn, it goes through the coin values "
    'from largest to smallest and pays as many of each as fit and are left in coins, which maps '
    'positive values to counts; paid coins are gone for later amounts. An entry lists each value used '
    "as value, 'x' and count, joined by '+', or is '0' if no coin is paid; an unpaid rest above 0 "
    "follows after '?'. The entries are joined by spaces."
)
RULES = {
    'KEEP_ONE': (
        'In the pass from largest to smallest, the last coin of a value is paid only if it settles exactly '
        'what is then still due; this does not restrict a coin paid to round up afterwards.'
    ),
    'CARRY_DEBT': (
        'The unpaid rest of an entry is shown there and also added to the next amount handled, and then '
        'counts as part of that amount; an overpayment is not carried.'
    ),
    'ROUND_UP': (
        'If a rest is left after the pass from largest to smallest, one coin of the smallest value still in '
        'stock that is above the rest but at most twice the rest is paid too, if there is one, even if it '
        'is the last coin. It is counted with the other coins of its value, and no rest remains.'
    ),
    'BARE_SINGLE': 'A count of 1 is left out together with its \'x\'.',
    'MARK_EMPTY': 'A value whose last coin is paid in an entry has \'!\' at the end of its part.',
    'DITTO': (
        'An entry that pays at least one coin, and exactly the same coins as the entry directly before, has '
        "'=' in place of its list of coins and all their marks; its own unpaid rest still follows."
    ),
}
CHOICES = {
    'SMALL_FIRST': (
        'On: An entry lists its values from smallest to largest. Off: An entry lists its values from '
        'largest to smallest.'
    ),
    'COUNT_FIRST': (
        "On: The count stands before the 'x' and the value after it. Off: The value stands before the 'x' "
        'and the count after it.'
    ),
    'ALL_OR_NOTHING': (
        'On: If a rest would finally remain, no coin is paid and the whole amount is the rest. Off: Coins '
        'are paid even if a rest remains.'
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
def generate(rng, size):
    values = rng.choice([[5, 10, 20, 50], [5, 10, 25], [10, 20, 50]])
    amounts = []
    for _ in range(size):
        amounts.append(amounts[-1] if amounts and rng.random() < 0.25 else rng.choice([5, 10, 15, 20, 25, 30, 35, 40, 45, 60, 70]))
    return dict(amounts=amounts, coins={value: rng.randint(1, 2 + size * 2 // 3) for value in values})
