# A model wrote this function with switches, from examples/formatting.py:1#46.
SUMMARY = (
    'Fills in masked card numbers, in order, from known, a list of full numbers. Spaces are removed '
    "from each masked number, and '*' stands for one hidden digit. The candidates are the distinct "
    'known numbers of the same length that agree with all its visible digits. One of the candidates '
    'considered is picked and replaces the number; with none, it stays as it is. Rules that narrow the '
    'candidates are skipped if they would leave none. Returns the resulting numbers.'
)
RULES = {
    'LEARN': (
        "A number that has no '*' and is not known yet is added to the end of the known numbers before it "
        'is handled.'
    ),
    'TYPO': (
        "A number with a '*' and no candidate takes as candidates the known numbers of its length that "
        'disagree in exactly 1 visible digit.'
    ),
    'UNUSED': (
        "Candidates that have been picked before, even for a number without '*', are not considered; this "
        'is the first narrowing.'
    ),
    'ISSUER': (
        'Only candidates with the same first digit as the most recently picked number are considered; this '
        'is the last narrowing.'
    ),
    'AMBIGUOUS': (
        'If more than 2 candidates remain after all narrowing, before frequency or ties are looked at, none '
        'is picked, and only the hidden digits on which they all agree are filled.'
    ),
    'SHORT': (
        "After spaces and any dashes are removed, a number with a '*' that is shorter than the first known "
        "number is padded with '*' in front to that length; it keeps the padding even if nothing is picked."
    ),
}
CHOICES = {
    'LATEST': (
        'On: A tie that remains goes to the candidate whose first listing is latest. Off: A tie that '
        'remains goes to the candidate whose first listing is earliest.'
    ),
    'FREQUENT': (
        'On: Of the candidates considered, the one listed most often in the given known list is picked; a '
        'number learnt later counts as listed 0 times. Off: All candidates considered tie, however often '
        'they are listed.'
    ),
    'DASHES': 'On: Dashes are removed along with the spaces. Off: Dashes stay and count as visible digits.',
    'BACKWARDS': (
        'On: The numbers are handled from last to first, but returned in their own order. Off: The numbers '
        'are handled from first to last.'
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
