# A model wrote this function with switches, from examples/subjects.txt:70.
SUMMARY = (
    'Groups `plays` (player, suit, rank) into consecutive tricks of `trick_size` plays. The suit of a '
    "trick's first card is the suit led, and `trump` is the trump suit at the start. A trick is normally "
    'won by its best trump, or without one by its best card of the suit led. Its worth is normally the '
    'sum of the ranks that count in it. Returns a dict that gives for every player, in order of first '
    'play, the list of worths recorded for the tricks that the player took, in order of play.'
)
RULES = {
    'UNBROKEN': (
        'Until the end of the first trick that holds a card of the trump suit, trumps count as an '
        'ordinary suit. After that trick they always count as trumps, even if the trump suit changes.'
    ),
    'CANCEL': (
        'A card cannot win if its trick holds a card of the same rank and another suit. If this would bar '
        'all cards of the suit led and all cards that count as trumps, no card of the trick is barred.'
    ),
    'STREAK': 'A trick is worth 2 more if its winner also took the trick before.',
    'TIRED': (
        "The cards of the previous trick's winner count as 1 rank worse, but only when the best card is "
        'chosen.'
    ),
    'POT': (
        'A trick won by its first card is recorded as 0 for its winner. Its whole worth, with any bonus '
        'and anything carried to it, is added to the next trick. What is still carried at the end goes to '
        'nobody.'
    ),
    'SHIFT_TRUMP': 'After a trick is won by a trump, the suit led in that trick becomes the trump suit.',
}
CHOICES = {
    'HIGH_WINS': 'On: A higher rank is better. Off: A lower rank is better.',
    'FIRST_TIE': (
        'On: Of equally good cards the first played wins. Off: Of equally good cards the last played wins.'
    ),
    'SHORT_TRICK': (
        'On: An incomplete last trick is decided like any other. Off: An incomplete last trick goes to '
        'nobody.'
    ),
    'OWN_CARD': (
        'On: The ranks of all cards of a trick, the winning card included, count towards its worth. Off: '
        'The ranks of all cards of a trick except the winning card count towards its worth.'
    ),
}

def summarise_tricks(plays: list[tuple[str, str, int]], trick_size: int, trump: str) -> dict[str, list[int]]:
    taken = {player: [] for player, _, _ in plays}
    if STREAK or TIRED:
        previous = None
    if UNBROKEN:
        broken = False
    if POT:
        pot = 0
    for start in range(0, len(plays), trick_size):
        trick = plays[start:start + trick_size]
        if not SHORT_TRICK:
            if len(trick) < trick_size:
                break
        led = trick[0][1]
        ruling = trump
        if UNBROKEN:
            if not broken:
                ruling = None
            broken = broken or any(suit == trump for _, suit, _ in trick)
        options = [i for i, card in enumerate(trick) if card[1] in (led, ruling)]
        if CANCEL:
            options = [i for i in options if not any(rank == trick[i][2] and suit != trick[i][1] for _, suit, rank in trick)] or options
        options = [i for i in options if trick[i][1] == ruling] or options
        strength = {i: trick[i][2] if HIGH_WINS else -trick[i][2] for i in (options if FIRST_TIE else reversed(options))}
        if TIRED:
            for i in strength:
                if trick[i][0] == previous:
                    strength[i] -= 1
        best = max(strength, key=strength.get)
        winner = trick[best][0]
        worth = sum(rank for _, _, rank in trick)
        if not OWN_CARD:
            worth -= trick[best][2]
        if STREAK:
            if winner == previous:
                worth += 2
        if POT:
            worth, pot = (0, worth + pot) if best == 0 else (worth + pot, 0)
        if SHIFT_TRUMP:
            if trick[best][1] == ruling:
                trump = led
        if STREAK or TIRED:
            previous = winner
        taken[winner].append(worth)
    return taken


# The generator of its calls.
INPUTS = (
    '`plays` is a non-empty list of (player, suit, rank), where player is a name, suit is a capital '
    'letter or a lower-case word, and rank is a whole number of at least 1, and players and cards may '
    'repeat anywhere; `trick_size` is a whole number of at least 1, and `trump` is a suit, which need not '
    'be played.'
)


def generate(rng, size):
    players = rng.sample(["Ann", "Bo", "Cy", "Dee"], rng.choice([2, 3, 3]))
    suits = rng.sample("CDHS", rng.choice([2, 2, 3]))
    plays = []
    while len(plays) < size:
        lead, led = rng.randrange(len(players)), rng.choice(suits)
        for player in players[lead:] + players[:lead]:
            plays.append((player, led if rng.random() < 0.45 else rng.choice(suits), rng.randint(2, 5)))
    return dict(plays=plays[:size], trick_size=len(players), trump=suits[0])


def generate_wide(rng, size):
    names = ["Maria", "Tom", "Yusuf", "Li", "Christopher", "Eve", "Noor", "Pavel", "Zoe"]
    players = rng.sample(names, rng.randint(2, min(7, 2 + size // 2)))
    decks = ["C D H S", "clubs diamonds hearts spades", "acorns bells leaves hearts", "cups coins swords batons stars"]
    deck = rng.choice(decks).split()
    suits = rng.sample(deck, rng.randint(2, len(deck)))
    low, high = rng.choice([(1, 4), (1, 10), (7, 10), (9, 14), (2, 14), (15, 21)])
    trick_size = rng.choice([len(players)] * 4 + [rng.randint(1, len(players) + 1)])
    plays = []
    while len(plays) < size:
        lead, led = rng.randrange(len(players)), rng.choice(suits)
        for turn in range(lead, lead + trick_size):
            suit = led if rng.random() < 0.45 else rng.choice(suits)
            plays.append((players[turn % len(players)], suit, rng.randint(low, high)))
    return dict(plays=plays[:size], trick_size=trick_size, trump=rng.choice(suits * 2 + deck))
