# A model wrote this function with switches, from examples/formatting.py:1#46.
SUMMARY = (
    'Fills in the card numbers in `masked` one by one from `known`, a list of full numbers. Spaces are '
    "first removed from each masked number, and '*' stands for one hidden digit. Normally the candidates "
    "for a number, even one without '*', are the distinct known numbers of the same length that agree "
    'with all its visible digits. A rule that narrows the candidates is skipped if it would leave none. '
    'Normally one of the remaining candidates is picked and replaces the number. With no candidate, no '
    'digit is filled in. Returns the resulting numbers in the order of `masked`.'
)
RULES = {
    'LEARN': (
        "A number that has no '*' and is not known yet is added to the end of the known numbers before it is "
        'handled.'
    ),
    'TYPO': (
        "If a number has a '*' and no known number fits it, its candidates are the known numbers of its "
        'length that disagree in exactly 1 visible digit.'
    ),
    'UNUSED': (
        'The candidates are narrowed to those that have not been picked before. A pick for a number without '
        "'*' counts too. This comes before any other narrowing."
    ),
    'ISSUER': (
        'The candidates are narrowed to those with the same first digit as the most recently picked number, '
        'if there is one. This comes after any other rule that narrows them, but before listings are counted.'
    ),
    'AMBIGUOUS': (
        'If more than 2 candidates remain after all rules that narrow them, none is picked, however often or '
        'where they are listed. Only the hidden digits on which they all agree are filled in.'
    ),
    'SHORT': (
        "A number that has a '*' and is shorter than the first known number is padded with '*' in front to "
        'that length, before its candidates are found. Characters that are removed do not count toward its '
        'length. The number keeps the padding even if nothing is picked.'
    ),
}
CHOICES = {
    'LATEST': (
        'On: A tie between candidates goes to the one whose first listing among the known numbers is latest. '
        'Off: A tie between candidates goes to the one whose first listing among the known numbers is '
        'earliest.'
    ),
    'FREQUENT': (
        'On: When a candidate is picked, the remaining one listed most often in `known` as given wins. A '
        'number that is not in the given list counts as listed 0 times. Off: When a candidate is picked, all '
        'remaining ones tie, however often they are listed.'
    ),
    'DASHES': (
        'On: Dashes are removed from each masked number along with the spaces. Off: Dashes stay in a masked '
        'number and count as visible digits.'
    ),
    'BACKWARDS': (
        'On: The masked numbers are handled from last to first. Off: The masked numbers are handled from '
        'first to last.'
    ),
}

def fill_masked_cards(masked: list[str], known: list[str]) -> list[str]:
    cards = list(dict.fromkeys(known))
    results = []
    if UNUSED or ISSUER:
        picked = []
    for number in (masked[::-1] if BACKWARDS else masked):
        number = number.replace(" ", "")
        if DASHES:
            number = number.replace("-", "")
        if SHORT:
            if "*" in number and cards:
                number = number.rjust(len(cards[0]), "*")
        if LEARN:
            if "*" not in number and number not in cards:
                cards.append(number)
        errors = {card: sum(seen not in ("*", digit) for seen, digit in zip(number, card)) for card in cards if len(card) == len(number)}
        options = [card for card in errors if errors[card] == 0]
        if TYPO:
            if not options and "*" in number:
                options = [card for card in errors if errors[card] == 1]
        if UNUSED:
            options = [card for card in options if card not in picked] or options
        if ISSUER:
            if picked:
                options = [card for card in options if card[:1] == picked[-1][:1]] or options
        if AMBIGUOUS:
            if len(options) > 2:
                number = "".join(digits[0] if seen == "*" and len(set(digits)) == 1 else seen for seen, digits in zip(number, zip(*options)))
                options = []
        if options:
            if LATEST:
                options.reverse()
            number = max(options, key=known.count) if FREQUENT else options[0]
            if UNUSED or ISSUER:
                picked.append(number)
        results.append(number)
    return results[::-1] if BACKWARDS else results


# The generator of its calls.
INPUTS = (
    "`masked` is a non-empty list of texts of 3 or more digits or '*', which may have spaces or dashes "
    'between them, and `known` is a non-empty list of texts of 4 or more digits, which may repeat and '
    'need not be equally long.'
)


def generate(rng, size):
    pool = [a + b + c + d for a in "45" for b in "01" for c in "23" for d in "78"]
    known = rng.sample(pool, rng.randint(4, 6))
    known += [rng.choice(known) for _ in range(2)]
    source = known + rng.sample(pool, 3)
    masked = []
    for _ in range(size):
        hidden = rng.choice([0, 1, 2, 2, 3])
        number = "*" * hidden + rng.choice(source)[hidden:]
        if hidden > 1 and rng.random() < 0.15:
            number = number[1:]
        masked.append(number[:2] + rng.choice([""] * 8 + [" ", "-"]) + number[2:])
    return {"masked": masked, "known": known}


def generate_wide(rng, size):
    length = rng.choice([4, 5, 6, 8, 8, 12, 15, 16, 16])
    heads = [str(rng.randint(1000, 9999))[:length // 2] for _ in range(3)]
    middle = "".join(rng.choices("0123456789", k=max(0, length - 8)))
    tails = [f"{rng.randrange(10000):04}"[:length - len(heads[0] + middle)] for _ in range(2)]
    tails.append(tails[0][:-1] + rng.choice("0123456789"))
    pool = [head + middle + tail for head in heads for tail in tails]
    known = rng.sample(pool, rng.randint(1, 8))
    if rng.random() < 0.2:
        known.insert(rng.randint(0, len(known)), rng.choice(pool) + rng.choice("0123456789"))
    known += rng.choices(known, k=rng.randint(0, 6))
    masked = []
    for _ in range(size):
        number = rng.choice(known + pool)
        start = rng.choice([0, 0, 0, 1, len(heads[0])])
        end = rng.choice([start, len(number), len(number) - 1] + [len(number) - len(tails[0])] * 3)
        number = number[:start] + "*" * (end - start) + number[end:]
        if start == 0 and end > 1 and rng.random() < 0.2:
            number = number[rng.randint(1, min(end - 1, len(number) - 3)):]
        gap = rng.choice([""] * 4 + [" ", " ", "-"])
        masked.append(gap.join(number[i:i + 4] for i in range(0, len(number), 4)))
    return {"masked": masked, "known": known}
