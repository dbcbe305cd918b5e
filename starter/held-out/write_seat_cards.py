# A model wrote this function with switches, from examples/subjects.txt:7.
SUMMARY = (
    'Writes the seat cards for singers (name, voice, height). They are seated by voice, with voices in '
    'order of first appearance, then by height, in input order on ties, and fill rows of row_size seats '
    '(at least 1). A card shows the first word of the name, or nothing for a blank name. A card is '
    'taken if it equals, case included, the finished card of a singer seated earlier; a card that is '
    'taken gets the lowest number that makes it free appended. Returns the rows of cards, or no rows if '
    'there are no singers.'
)
RULES = {
    'FIRST_SPELLING': (
        'Before all else, a first name is spelt as it was for the first singer seated with it in any row, '
        'comparing whole first names and ignoring case.'
    ),
    'INITIAL': (
        "A card that is taken gets a space and the first letter of the name's last word, if the name has "
        'several words; this is tried before a voice letter or a number, and stays even if the card is '
        'still taken.'
    ),
    'VOICE_LETTER': (
        "A card that is still taken just before numbering gets '/' and the first letter of the voice, which "
        'stays even if a number is needed too.'
    ),
    'PER_ROW': 'Only cards in the singer\'s own row and in the row directly before it count as taken.',
    'NEW_ROW': (
        'A singer whose voice differs from that of the previous singer starts a new row if the current row '
        'has at least 2 singers.'
    ),
    'SHORTEN': (
        'After any respelling and before looking for clashes, a first name longer than row_size characters '
        'is cut to its first row_size characters; anything appended later is not cut.'
    ),
}
CHOICES = {
    'TALL_FIRST': (
        'On: Within a voice the tallest are seated first. Off: Within a voice the shortest are seated '
        'first.'
    ),
    'FROM_TWO': 'On: Numbers start at 2. Off: Numbers start at 1.',
    'SNAKE': (
        'On: Every second row, starting with the second, is returned reversed. Off: All rows are returned '
        'in seating order.'
    ),
    'HASH': 'On: A \'#\' stands before an appended number. Off: A number is appended directly.',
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
def generate(rng, size):
    firsts = rng.sample(["Alex", "Alexis", "Chris", "Christa", "Sam", "Robin", "Jo"], 2 if size < 10 else 3)
    voices = rng.sample(["soprano", "alto", "tenor", "bass"], rng.randint(2, 3))
    singers = []
    for _ in range(size):
        first = rng.choice(firsts)
        name = (first.lower() if rng.random() < 0.15 else first) + rng.choice(["", "", " Lee", " Long", " Lam", " Kim"])
        singers.append((name, rng.choice(voices), rng.choice([160, 165, 170, 175, 180])))
    return dict(singers=singers, row_size=rng.choice([3, 3, 4]))
