# A model wrote this function with switches, from examples/subjects.txt:52.
SUMMARY = (
    'Applies loan payments (reference, amount) in order to dues, which maps parts such as fees, '
    'interest and principal to what is owed. A payment goes through the parts and pays each as much as '
    'it can of what is still owed; money left over is not used. Each positive share gives a statement '
    "line (label, share), and the lines are returned. The label is the reference, '-' and the part's "
    "first letter; a label that is already on the statement, case included, gets '#' and the lowest "
    'number that makes it free.'
)
RULES = {
    'FIRST_SPELLING': (
        'A reference is spelt as at its first appearance, ignoring case, even if that payment gave no line; '
        'this happens after any blank reference is filled.'
    ),
    'FILL_BLANK': (
        'An empty reference is replaced by the most recent non-empty one, if there is one, even if that '
        'payment gave no line.'
    ),
    'SHORTEN': (
        'For each payment anew, the reference is cut to its shortest beginning of at least 2 characters '
        'with which no different reference of an earlier payment (with or without lines) begins, or stays '
        'whole if there is none; references are compared uncut and with case, after any filling and '
        'respelling.'
    ),
    'MARK_SETTLED': (
        "On a line that pays off its part completely, the part's letter is in upper case, which makes it a "
        'different label.'
    ),
    'MERGE': (
        'A share whose part and uncut reference (after any filling and respelling) are those of the line '
        'directly before replaces that line with one for both shares together, labelled afresh for the '
        'current payment, with the old label free again.'
    ),
    'HOLD_ONE': (
        'When a payment other than the last has exactly 1 left after giving a positive share, that 1 is '
        'held back and added to the next payment, of which it then counts as a part.'
    ),
}
CHOICES = {
    'SMALLEST_FIRST': (
        'On: Each payment goes through the parts by rising amount still owed, in listed order on ties. Off: '
        'Each payment goes through the parts in listed order.'
    ),
    'FROM_TWO': 'On: Numbers start at 2. Off: Numbers start at 1.',
    'LETTER_FIRST': (
        "On: The part's letter stands before the '-' and the reference after it. Off: The reference stands "
        "before the '-' and the part's letter after it."
    ),
    'SHOW_OWED': (
        'On: A line shows what is still owed on its part afterwards, in place of its share. Off: A line '
        'shows its share.'
    ),
}

def label_loan_statement(payments: list[tuple[str, int]], dues: dict[str, int]) -> list[tuple[str, int]]:
    owed = dict(dues)
    lines = []
    if FILL_BLANK:
        latest = ""
    if FIRST_SPELLING:
        spellings = {}
    if SHORTEN:
        earlier = set()
    if MERGE:
        previous = None
    if HOLD_ONE:
        held = 0
        to_come = len(payments)
    for reference, amount in payments:
        if FILL_BLANK:
            reference = latest = reference or latest
        if FIRST_SPELLING:
            reference = spellings.setdefault(reference.lower(), reference)
        name = reference
        if SHORTEN:
            size = 2
            while size < len(reference) and any(other != reference and other.startswith(reference[:size]) for other in earlier):
                size += 1
            name = reference[:size]
            earlier.add(reference)
        if HOLD_ONE:
            amount += held
            held = 0
            to_come -= 1
        for part in (sorted(owed, key=owed.get) if SMALLEST_FIRST else owed):
            share = min(amount, owed[part])
            if share <= 0:
                continue
            owed[part] -= share
            amount -= share
            if HOLD_ONE:
                if amount == 1 and to_come:
                    held, amount = 1, 0
            shown = owed[part] if SHOW_OWED else share
            if MERGE:
                if previous == (reference, part):
                    if not SHOW_OWED:
                        shown += lines[-1][1]
                    lines.pop()
                previous = (reference, part)
            letter = part[:1]
            if MARK_SETTLED:
                if not owed[part]:
                    letter = letter.upper()
            base = f"{letter}-{name}" if LETTER_FIRST else f"{name}-{letter}"
            label = base
            number = 2 if FROM_TWO else 1
            while any(label == used for used, _ in lines):
                label = f"{base}#{number}"
                number += 1
            lines.append((label, shown))
    return lines


# The generator of its calls.
def generate(rng, size):
    references = rng.sample(["card", "cash", "bank", "bacs"], rng.randint(2, 3))
    payments = []
    for _ in range(size):
        reference = rng.choice(references)
        payments.append((rng.choice([reference] * 4 + [reference.title(), ""]), rng.randint(2, 5)))
    parts = rng.choice([["fees", "interest", "principal"], ["interest", "fees", "principal"]])
    return dict(payments=payments, dues={part: rng.randint(2 * size, 4 * size) if part == "principal" else rng.randint(1, 3 + size) for part in parts})
