# A model wrote this function with switches, from examples/subjects.txt:52.
SUMMARY = (
    'Applies loan `payments` (reference, amount) in order to `dues`, which maps parts such as fees, '
    'interest and principal to what is owed. A payment goes through the parts and normally gives each as '
    'large a share as it can of what is still owed. Money left over is normally not used. Each positive '
    'share normally adds a statement line (label, amount shown). The label is made of the reference and '
    "the part's first letter, with '-' between them. If that label is already on the statement, case "
    "included, '#' and the lowest number that makes it free are appended. Returns the lines in order."
)
RULES = {
    'FIRST_SPELLING': (
        'References that differ only in case are all spelt as the first of them was, even if that payment '
        'gave no line.'
    ),
    'FILL_BLANK': (
        'An empty reference is replaced by the most recent non-empty one, if there is one, even if that '
        'payment gave no line.'
    ),
    'SHORTEN': (
        "In labels, each payment's reference is cut to its shortest beginning of at least 2 characters "
        'with which no different reference of an earlier payment begins. It stays whole if there is none. '
        'Earlier payments count even without lines. References are compared uncut and with case, after '
        'all other changes to them.'
    ),
    'MARK_SETTLED': (
        "On a line that pays off its part completely, the part's letter is in upper case, which makes it a "
        'different label.'
    ),
    'MERGE': (
        'A share with the same part and reference as the line directly before replaces that line with one '
        'for both shares together. References are compared as other rules have changed them, but before '
        'any shortening. The line is labelled afresh for the current payment, with the old label free '
        'again.'
    ),
    'HOLD_ONE': (
        'When a payment other than the last has exactly 1 left after giving a positive share, that 1 is '
        'held back. It is added to the next payment and counts as part of its amount.'
    ),
}
CHOICES = {
    'SMALLEST_FIRST': (
        'On: Each payment goes through the parts by rising amount still owed, in listed order on ties. Off: '
        'Each payment goes through the parts in listed order.'
    ),
    'FROM_TWO': "On: The numbers after '#' start at 2. Off: The numbers after '#' start at 1.",
    'LETTER_FIRST': (
        "On: In a label, the part's letter stands before the '-' and the reference after it. Off: In a "
        "label, the reference stands before the '-' and the part's letter after it."
    ),
    'SHOW_OWED': (
        'On: The amount shown on a line is what is still owed on its part afterwards. Off: The amount '
        'shown on a line is its share.'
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
INPUTS = (
    '`payments` is a non-empty list of (reference, amount), where a reference is a possibly empty text of '
    'letters in any case and digits and may repeat; `dues` is a non-empty dict from lower-case words, '
    'which may share a first letter, to amounts; and all amounts are whole numbers of at least 0.'
)


def generate(rng, size):
    references = rng.sample(["card", "cash", "bank", "bacs"], rng.randint(2, 3))
    payments = []
    for _ in range(size):
        reference = rng.choice(references)
        payments.append((rng.choice([reference] * 4 + [reference.title(), ""]), rng.randint(2, 5)))
    parts = rng.choice([["fees", "interest", "principal"], ["interest", "fees", "principal"]])
    dues = {}
    for part in parts:
        dues[part] = rng.randint(2 * size, 4 * size) if part == "principal" else rng.randint(1, 3 + size)
    return dict(payments=payments, dues=dues)


def generate_wide(rng, size):
    groups = ["transfer transit trans travel", "INV1041 INV1042 INV1150 INV104", "cheque check cheque2 charge",
              "salary savings sale S", "march may market mar"]
    references = [word for group in rng.sample(groups, 2) for word in rng.sample(group.split(), rng.randint(1, 3))]
    top = rng.choice([3, 6, 12, 40, 250, 1500])
    names = ["fees", "interest", "principal", "insurance", "penalty", "tax", "escrow", "arrears", "administration",
             "commission", "prepayment"]
    parts = rng.sample(names, rng.randint(1, 6))
    dues = {part: 0 if rng.random() < 0.06 else rng.randint(1, top + top * size // len(parts)) for part in parts}
    payments = []
    for _ in range(size):
        reference = rng.choice(references)
        reference = rng.choice([reference] * 6 + [reference.title(), reference.upper(), ""])
        payments.append((reference, rng.randint(0, top)))
    if rng.random() < 0.5:
        paid = sum(amount for _, amount in payments[:1 + size // 4])
        dues[parts[0]] = max(0, paid - 1)
    return dict(payments=payments, dues=dues)
