# A model wrote this function with switches, from examples/subjects.txt:49.
SUMMARY = (
    "Applies a day's payments, written as space-separated tokens, to a balance. '+n' is a credit, '-n' "
    "a debit, and '=' repeats a payment from earlier in the text; other tokens, zero amounts and an '=' "
    'with nothing to repeat are ignored. A debit is refused if it would take the balance beyond the '
    'overdraft. Returns (signed amount, whether it was applied, balance afterwards) for each payment as '
    'it is handled.'
)
RULES = {
    'ENTRY_FEE': (
        'An applied debit that takes the balance from 0 or more to below 0 costs 2 more, charged after the '
        'check even beyond the overdraft; the fee shows in the balance but not in the amount.'
    ),
    'RETRY': (
        'Directly after each credit, the debit that has waited longest since its refusal is handled once '
        'more under all rules and gets a further result entry; a debit refused twice is given up.'
    ),
    'SHRINK': 'Each refusal lowers the overdraft by 2, not below 0, for the rest of the day.',
    'PARTIAL': (
        'A debit that would be refused is cut to the largest amount that passes, if that is at least half '
        'of it, and is reported as applied with the cut amount; the rest is forgotten.'
    ),
    'MERGE': (
        'After the text is read and put in time order, debits that directly follow each other are added up '
        'in pairs from the earliest, each pair becoming one payment that is not merged again.'
    ),
    'HOLD': (
        'When the latest result entry is a credit, half of it, rounded down, does not count towards the '
        'balance in the check of the debit at hand; any debit handled, even a refused or retried one, ends '
        'this hold.'
    ),
}
CHOICES = {
    'TO_LIMIT': (
        'On: A debit may leave the balance at exactly minus the overdraft. Off: A debit must leave the '
        'balance above minus the overdraft.'
    ),
    'REPEAT_LAST': (
        "On: An '=' repeats the payment just before it. Off: An '=' repeats the latest debit before it."
    ),
    'NEWEST_FIRST': (
        "On: The text lists the newest payment first, so the payments are reversed once '=' is resolved. "
        'Off: The text lists the payments in time order.'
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
def generate(rng, size):
    tokens = []
    for i in range(size):
        if i and rng.random() < 0.17:
            tokens.append("=")
        else:
            tokens.append(rng.choice(["+", "+", "+", "-", "-", "-", "-", ""]) + str(rng.choice([2, 3, 4, 5, 6, 8, 10])))
    return dict(line=" ".join(tokens), balance=rng.randint(-1, 7), overdraft=rng.choice([3, 4, 5, 6]))
