# A model wrote this function with switches, from examples/subjects.txt:49.
SUMMARY = (
    "Applies a day's payments, written in `line` as space-separated tokens, to `balance`. With n written "
    "in digits, '+n' is a credit, '-n' is a debit, and n alone is one of the two. An '=' repeats a "
    "payment from earlier in the text. Other tokens, zero amounts and an '=' with nothing to repeat are "
    'ignored. Payments are handled in time order. A credit is always applied. A debit is normally refused '
    'if it would take the balance beyond the limit, which is minus `overdraft`. Returns a result entry '
    '(signed amount, whether it was applied, balance afterwards) for each payment as it is handled.'
)
RULES = {
    'ENTRY_FEE': (
        'An applied debit that takes the balance from 0 or more to below 0 costs a fee of 2. The fee is '
        'charged after the debit has passed, even beyond the limit. It shows in the balance but not in '
        'the amount.'
    ),
    'RETRY': (
        'Refused debits wait for a second try. Directly after each credit, the debit that has waited '
        'longest is handled once more under all rules and gets a further result entry. A debit refused '
        'twice is given up.'
    ),
    'SHRINK': 'Each refusal lowers `overdraft` by 2, not below 0, for the rest of the day.',
    'PARTIAL': (
        'A debit that would be refused is cut to the largest amount that passes, if that is at least half '
        'of it. It is reported as applied with the cut amount, and the rest is forgotten.'
    ),
    'MERGE': (
        'Once the whole text is read and the payments are in time order, debits that directly follow each '
        'other are added up in pairs, from the earliest on. Each pair becomes one payment, which is not '
        'merged again.'
    ),
    'HOLD': (
        'When the latest result entry is a credit, half of that credit, rounded down, does not count '
        'towards the balance in deciding whether a debit passes. Any debit that gets a result entry, even '
        'a refused one, ends this hold.'
    ),
}
CHOICES = {
    'TO_LIMIT': (
        'On: A debit may leave the balance at exactly minus the overdraft. Off: A debit must leave the '
        'balance above minus the overdraft.'
    ),
    'REPEAT_LAST': (
        "On: An '=' repeats the latest payment before it in the text. Off: An '=' repeats the latest "
        'debit before it in the text.'
    ),
    'NEWEST_FIRST': (
        "On: The text lists the newest payment first, so the payments are reversed after every '=' has "
        'been resolved. Off: The text lists the payments in time order.'
    ),
    'BARE_CREDIT': 'On: A number without a sign is a credit. Off: A number without a sign is a debit.',
}

import re


def apply_payment_line(line: str, balance: int, overdraft: int) -> list[tuple[int, bool, int]]:
    amounts = []
    for token in line.split():
        if token == "=":
            amounts += amounts[-1:] if REPEAT_LAST else [amount for amount in amounts if amount < 0][-1:]
        elif re.fullmatch(r"[+-]?[0-9]+", token) and int(token):
            if BARE_CREDIT:
                amounts.append(int(token))
            else:
                amounts.append(-int(token) if token.isdigit() else int(token))
    if NEWEST_FIRST:
        amounts.reverse()
    if MERGE:
        index = 0
        while index + 1 < len(amounts):
            if amounts[index] < 0 and amounts[index + 1] < 0:
                amounts[index:index + 2] = [amounts[index] + amounts[index + 1]]
            index += 1
    statement = []
    if RETRY:
        waiting = []
        retrying = False
    while amounts:
        amount = amounts.pop(0)
        available = balance + overdraft if TO_LIMIT else balance + overdraft - 1
        if HOLD:
            if statement and statement[-1][0] > 0:
                available -= statement[-1][0] // 2
        if PARTIAL:
            if 0 < available < -amount <= 2 * available:
                amount = -available
        applied = amount > 0 or -amount <= available
        if applied:
            if ENTRY_FEE:
                if balance + amount < 0 <= balance:
                    balance -= 2
            balance += amount
        if SHRINK:
            if not applied:
                overdraft = max(0, overdraft - 2)
        if RETRY:
            if not applied and not retrying:
                waiting.append(amount)
            retrying = amount > 0 and bool(waiting)
            if retrying:
                amounts.insert(0, waiting.pop(0))
        statement.append((amount, applied, balance))
    return statement


# The generator of its calls.
INPUTS = (
    "`line` is a non-empty text of space-separated tokens, each '=', a whole number of at least 0 with or "
    "without '+' or '-' before it, or now and then a word or a number with a decimal point; `balance` is "
    'any whole number, and `overdraft` is a whole number of at least 0.'
)


def generate(rng, size):
    tokens = []
    for i in range(size):
        if i and rng.random() < 0.17:
            tokens.append("=")
        else:
            sign = rng.choice(["+", "+", "+", "-", "-", "-", "-", ""])
            tokens.append(sign + str(rng.choice([2, 3, 4, 5, 6, 8, 10])))
    return dict(line=" ".join(tokens), balance=rng.randint(-1, 7), overdraft=rng.choice([3, 4, 5, 6]))


def generate_wide(rng, size):
    scale = rng.choice([1, 1, 2, 5, 10, 25, 100])
    amounts = [rng.randint(1, 12) * scale + rng.choice([0, 0, 0, 1, 3]) for _ in range(6)]
    notes = ["rent", "salary", "pending", "EUR", "refund", "transfer", "card", "void", "-12.50", "+4.99", "0", "-0"]
    tokens = []
    for _ in range(size):
        payment = rng.choice(["+", "+", "+", "-", "-", "-", "-", ""]) + str(rng.choice(amounts))
        tokens.append(rng.choice([payment] * 10 + ["=", "=", rng.choice(notes)]))
    return dict(line=" ".join(tokens), balance=rng.randint(-4, 12) * scale, overdraft=rng.randint(0, 9) * scale)
