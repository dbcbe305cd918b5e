# A model wrote this function with switches, from examples/subjects.txt:69.
SUMMARY = (
    'Annotates a `row` of played tiles character by character and returns the text. A letter is a tile, and '
    'a run of letters is a word. Other characters are copied. A tile is normally worth the entry for its '
    'lower-case form in `values`, or 1 if there is none. `bonuses` maps positions in `row`, from 0, to '
    'multipliers, and the multiplier is 1 elsewhere. A tile normally scores its worth times its multiplier, '
    "and a word's total is normally the sum of its tiles' scores. Each tile is written, normally followed by "
    "its score, and each word is followed by '=' and a total."
)
RULES = {
    'BLANK': 'An upper-case letter is a blank tile, whose worth is 0.',
    'WORN': (
        "A tile's worth is 1 less, not below 0, if its letter has appeared earlier in the same word, "
        'ignoring case. This comes before multiplying.'
    ),
    'PASS_ON': (
        'A multiplier above 1 at a character that is no letter passes to the next tile, whose multiplier '
        'becomes the higher of that one and its own. It goes no further than that tile. If several pass to '
        'one tile, only the latest counts.'
    ),
    'AFTERGLOW': (
        'A tile scores 1 more if the tile directly before it in the same word actually used a multiplier '
        "above 1. This is added after multiplying, even if the tile's worth is 0."
    ),
    'LONG_WORD': (
        "A word's total is doubled if the word is longer than every earlier word and is not the first."
    ),
    'CHAIN': (
        'A word that begins with the last letter of the previous word, ignoring case, has 2 added to its '
        'total, before any other rule changes the total.'
    ),
}
CHOICES = {
    'ONE_BONUS': (
        'On: In each word, only the first tile that has a multiplier above 1, wherever it came from, uses '
        "it, even if that tile is worth 0. The word's later tiles use 1. Off: Every tile of a word uses its "
        'multiplier.'
    ),
    'RUNNING': (
        "On: The number after a word's '=' is the sum of its own total and the totals of all earlier words. "
        "Off: The number after a word's '=' is that word's own total."
    ),
    'UPPER': 'On: Tiles are written in upper case. Off: Tiles are written in the case they have in `row`.',
    'HIDE_ONE': "On: A tile's score of 1 is not written. Off: Every tile's score is written.",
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
INPUTS = (
    '`row` is a non-empty text of words of English letters in any case, with spaces, commas, hyphens or full '
    'stops between or after them; `values` is a dict, possibly empty, from lower-case letters to whole '
    'numbers of at least 0; and `bonuses` is a dict, possibly empty, from positions in `row`, counted from '
    '0, to whole numbers of at least 2.'
)


def generate(rng, size):
    words = []
    while len(" ".join(words)) < size:
        words.append(rng.choice(["at", "to", "tot", "toe", "eat", "tact", "cat", "oat", "tee", "act"]))
    row = "".join(char.upper() if rng.random() < 0.12 else char for char in " ".join(words))
    values = {letter: rng.randint(2, 4) for letter in rng.sample("atoec", 3)}
    positions = sorted(rng.sample(range(len(row)), min(6, 1 + len(row) // 3)))
    return dict(row=row, values=values, bonuses={position: rng.choice([2, 2, 3]) for position in positions})


def generate_wide(rng, size):
    pool = "quiz zebra apple echo orange exit jazz river rhythm moon nine a letter banana queen marmalade".split()
    words = rng.sample(pool, 6)
    row = word = rng.choice(words)
    while len(row) < 2 * size:
        word = rng.choice(words + [other for other in pool if other[0] == word[-1]])
        row += rng.choice([" ", " ", " ", " ", ", ", "-", ". "]) + word
    row += rng.choice(["", "", "", "."])
    letters = sorted({char for char in row if char.isalpha()})
    letters = rng.sample(letters, rng.randint(len(letters) // 2, len(letters))) if rng.random() < 0.95 else []
    values = {letter: rng.choice([0, 1, 1, 2, 3, 4, 5, 8, 10]) for letter in sorted(letters)}
    positions = sorted(rng.sample(range(len(row)), rng.randint(0, (len(row) + 1) // 2)))
    bonuses = {position: rng.choice([2, 2, 3, 4, 5, 10]) for position in positions}
    row = "".join(char.upper() if rng.random() < 0.12 else char for char in row)
    return dict(row=row, values=values, bonuses=bonuses)
