# A model wrote this function with switches, from examples/subjects.txt:69.
SUMMARY = (
    'Annotates a row of played tiles character by character. A letter is a tile, worth values of its '
    'lower-case form, or 1 if it is not listed; other characters are copied and end the word. bonuses '
    'maps positions in the text, from 0, to multipliers, and a tile scores its worth times its '
    'multiplier, which is 1 elsewhere. Each tile is written followed by its score, and each word '
    "followed by '=' and its total."
)
RULES = {
    'BLANK': 'An upper-case letter is a blank tile, whose worth is 0.',
    'WORN': (
        "A tile's worth is 1 less, not below 0, if its letter has appeared earlier in the same word, "
        'ignoring case; this comes before multiplying.'
    ),
    'PASS_ON': (
        "A multiplier above 1 under a character that is no letter becomes the next tile's multiplier if it "
        "is higher than that tile's own, and is gone after that tile either way; of several, the latest "
        'counts.'
    ),
    'AFTERGLOW': (
        'A tile directly after a tile of the same word whose multiplier, as actually used, was above 1 '
        'scores 1 more, after multiplying, even if its worth is 0.'
    ),
    'LONG_WORD': (
        "A word's total is doubled if the word is longer than every earlier word and is not the first."
    ),
    'CHAIN': (
        'A word that begins with the last letter of the previous word, ignoring case, has 2 added to its '
        'total, before any doubling.'
    ),
}
CHOICES = {
    'ONE_BONUS': (
        'On: Only the first multiplier above 1 in a word is used, even if it was passed on or its tile is '
        'worth 0, and later ones count as 1. Off: All multipliers in a word are used.'
    ),
    'RUNNING': (
        "On: Each word's total is shown as the sum of all totals so far. Off: Each word's total is shown on "
        'its own.'
    ),
    'UPPER': 'On: Tiles are written in upper case. Off: Tiles keep their case.',
    'HIDE_ONE': 'On: A tile\'s score of 1 is not written. Off: Every tile\'s score is written.',
}

def annotate_tile_row(row: str, values: dict[str, int], bonuses: dict[int, int]) -> str:
    marked = ""
    total = 0
    if WORN or LONG_WORD or CHAIN:
        word = ""
    if PASS_ON:
        spare = 1
    if AFTERGLOW:
        glow = False
    if LONG_WORD:
        longest = 0
    if CHAIN:
        ending = ""
    if ONE_BONUS:
        used = False
    if RUNNING:
        overall = 0
    for position, char in enumerate(row):
        multiplier = bonuses.get(position, 1)
        if not char.isalpha():
            marked += char
            if PASS_ON:
                if multiplier > 1:
                    spare = multiplier
            continue
        worth = values.get(char.lower(), 1)
        if BLANK:
            if char.isupper():
                worth = 0
        if WORN:
            if char.lower() in word:
                worth = max(0, worth - 1)
        if WORN or LONG_WORD or CHAIN:
            word += char.lower()
        if PASS_ON:
            multiplier, spare = max(multiplier, spare), 1
        if ONE_BONUS:
            if used:
                multiplier = 1
            used = used or multiplier > 1
        score = worth * multiplier
        if AFTERGLOW:
            if glow:
                score += 1
            glow = multiplier > 1
        total += score
        marked += char.upper() if UPPER else char
        marked += ("" if score == 1 else str(score)) if HIDE_ONE else str(score)
        if row[position + 1:position + 2].isalpha():
            continue
        if CHAIN:
            if word[0] == ending:
                total += 2
            ending = word[-1]
        if LONG_WORD:
            if 0 < longest < len(word):
                total *= 2
            longest = max(longest, len(word))
        if RUNNING:
            overall += total
            total = overall
        marked += f"={total}"
        total = 0
        if WORN or LONG_WORD or CHAIN:
            word = ""
        if AFTERGLOW:
            glow = False
        if ONE_BONUS:
            used = False
    return marked


# The generator of its calls.
def generate(rng, size):
    row = ""
    while len(row) < size:
        row += rng.choice(["at", "to", "tot", "toe", "eat", "tact", "cat", "oat", "tee", "act"]) + " "
    row = "".join(char.upper() if rng.random() < 0.12 else char for char in row[:size])
    values = {letter: rng.randint(2, 4) for letter in rng.sample("atoec", 3)}
    bonuses = {position: rng.choice([2, 2, 3]) for position in sorted(rng.sample(range(size), min(6, 1 + size // 3)))}
    return dict(row=row, values=values, bonuses=bonuses)
