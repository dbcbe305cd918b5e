# A model wrote this function with switches, from examples/subjects.txt:7.
SUMMARY = (
    'Writes the seat cards for `singers` (name, voice, height). The singers are seated by voice, with '
    'voices in order of first appearance, then by height, in input order on ties. They fill rows that '
    "normally have `row_size` seats. A card starts as the singer's first name, which is the first word of "
    'the name, or nothing for a blank name. A card normally counts as taken if it equals, case included, '
    'the finished card of a singer seated earlier. If a card is still taken after all rules, the lowest '
    'number that makes it free is appended. Returns the rows of cards, or no rows if there are no '
    'singers.'
)
RULES = {
    'FIRST_SPELLING': (
        'Before any other rule changes it, a first name is spelt as it was for the first singer seated with '
        'that first name, in any row. Whole first names are compared for this, ignoring case.'
    ),
    'INITIAL': (
        "A card that is taken gets a space and the first letter of the name's last word, if the name has "
        'several words. This comes before anything else is appended, and it stays even if the card is still '
        'taken.'
    ),
    'VOICE_LETTER': (
        "A card that is taken gets '/' and the first letter of the voice. This is the last thing tried before "
        'a number, and it stays even if a number is needed too.'
    ),
    'PER_ROW': (
        "Only the cards in the singer's own row and in the row directly before it can make a card taken."
    ),
    'NEW_ROW': (
        'A singer whose voice differs from that of the previous singer starts a new row if the current row '
        'has at least 2 singers.'
    ),
    'SHORTEN': (
        'A first name is cut to its first `row_size` characters, after any change of its spelling and before '
        'checking whether the card is taken. Anything appended later is not cut.'
    ),
}
CHOICES = {
    'TALL_FIRST': (
        'On: Within a voice the tallest are seated first. Off: Within a voice the shortest are seated first.'
    ),
    'FROM_TWO': (
        'On: The numbers tried for a taken card start at 2. Off: The numbers tried for a taken card start at '
        '1.'
    ),
    'SNAKE': (
        'On: Every second row, starting with the second, is returned reversed. Off: All rows are returned in '
        'seating order.'
    ),
    'HASH': (
        "On: A number appended to a card has a '#' before it. Off: A number is appended to a card with "
        'nothing before it.'
    ),
}

def write_seat_cards(singers: list[tuple[str, str, int]], row_size: int) -> list[list[str]]:
    voices = [voice for _, voice, _ in singers]
    rows = []
    if FIRST_SPELLING:
        spellings = {}
    if NEW_ROW:
        previous = None
    for name, voice, _ in sorted(singers, key=lambda singer: (voices.index(singer[1]), -singer[2] if TALL_FIRST else singer[2])):
        if not rows or len(rows[-1]) >= row_size:
            rows.append([])
        if NEW_ROW:
            if voice != previous and len(rows[-1]) >= 2:
                rows.append([])
            previous = voice
        words = name.split()
        base = words[0] if words else ""
        if FIRST_SPELLING:
            base = spellings.setdefault(base.lower(), base)
        if SHORTEN:
            base = base[:row_size]
        taken = {card for row in (rows[-2:] if PER_ROW else rows) for card in row}
        if INITIAL:
            if base in taken and len(words) > 1:
                base += " " + words[-1][0]
        if VOICE_LETTER:
            if base in taken:
                base += "/" + voice[:1]
        card = base
        number = 2 if FROM_TWO else 1
        while card in taken:
            card = f"{base}#{number}" if HASH else f"{base}{number}"
            number += 1
        rows[-1].append(card)
    if SNAKE:
        for row in rows[1::2]:
            row.reverse()
    return rows


# The generator of its calls.
INPUTS = (
    '`singers` is a non-empty list of (name, voice, height), where a name is one to three words of '
    'letters in any case with single spaces between them, a voice is a lower-case word and a height is a '
    "person's height in whole centimetres, all of which may repeat, and `row_size` is a whole number of "
    'at least 1.'
)


def generate(rng, size):
    firsts = rng.sample(["Alex", "Alexis", "Chris", "Christa", "Sam", "Robin", "Jo"], 2 if size < 10 else 3)
    voices = rng.sample(["soprano", "alto", "tenor", "bass"], rng.randint(2, 3))
    singers = []
    for _ in range(size):
        first = rng.choice(firsts)
        name = (first.lower() if rng.random() < 0.15 else first) + rng.choice(["", "", " Lee", " Long", " Lam", " Kim"])
        singers.append((name, rng.choice(voices), rng.choice([160, 165, 170, 175, 180])))
    return dict(singers=singers, row_size=rng.choice([3, 3, 4]))


def generate_wide(rng, size):
    pool = ["Maria", "Marianne", "Max", "Maximilian", "Alexandra", "Alexander", "Eve", "Christopher", "Noor", "Li"]
    firsts = rng.sample(pool, rng.randint(1, 5))
    lasts = rng.sample(["Okafor", "Olsen", "Smith", "Silva", "van Dijk", "de Souza", "Rose Tanaka", "Weber"], 3)
    voices = ["soprano", "mezzo", "contralto", "countertenor", "tenor", "treble", "baritone", "bass"]
    voices = rng.sample(voices, rng.randint(1, 5))
    heights = rng.sample(range(125, 206), rng.randint(3, 12))
    singers = []
    for _ in range(size):
        name = rng.choice(firsts) + rng.choice(["", " " + rng.choice(lasts), " " + rng.choice(lasts)])
        name = rng.choice([name] * 8 + [name.lower(), name.upper()])
        singers.append((name, rng.choice(voices), rng.choice(heights)))
    return dict(singers=singers, row_size=rng.choice([1, 2, 3, 4, 5, 5, 6, 7, 8, 10]))
