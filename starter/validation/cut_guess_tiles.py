# A model wrote this function with switches, from examples/subjects.txt:68.
SUMMARY = (
    'Colours each letter of a guess against the answer and cuts the guess into tiles. A letter is '
    "'green' if the answer has it at the same position, else 'yellow' if the answer has it at a "
    "position within reach, and else 'grey'. Neighbouring letters of one colour form a tile of at most "
    'max_tile letters, which is at least 1. Returns (letters, colour) for each tile from left to right.'
)
RULES = {
    'USE_UP': (
        'Letters are coloured from left to right, and each answer position makes only one letter yellow: a '
        'yellow letter uses up the leftmost position within its reach that is open to it. Green letters use '
        'up nothing by this rule.'
    ),
    'GREEN_HIDES': 'An answer position that the guess matches exactly makes no letter yellow.',
    'WRAP': 'Distances are measured the shorter way round a ring as long as the longer of the two words.',
    'WARM': (
        'A letter has 1 more reach if the letter directly to its left was coloured yellow, before any later '
        'change of colours; this never adds up.'
    ),
    'SPLIT_DOUBLES': 'A letter that is already in the tile being formed starts a new tile.',
    'ABSORB': (
        'After all colouring, a grey letter whose two neighbours have the same colour takes that colour; '
        'all such changes are made at once.'
    ),
}
CHOICES = {
    'INCLUSIVE': (
        'On: A distance equal to the reach is within it. Off: Only a distance below the reach is within it.'
    ),
    'CUT_FROM_LEFT': (
        'On: Tiles are formed from the left end. Off: Tiles are formed from the right end, though letters '
        'and tiles are still written from left to right.'
    ),
    'IGNORE_CASE': (
        'On: Both words are put in lower case first. Off: Upper and lower case are different letters.'
    ),
    'ALIGN_END': (
        'On: The words are aligned at their last letters. Off: The words are aligned at their first '
        'letters.'
    ),
}

def cut_guess_tiles(guess: str, answer: str, reach: int, max_tile: int) -> list[tuple[str, str]]:
    if IGNORE_CASE:
        guess, answer = guess.lower(), answer.lower()
    target = dict(enumerate(answer, len(guess) - len(answer) if ALIGN_END else 0))
    hints = dict(target)
    if GREEN_HIDES:
        for i, letter in enumerate(guess):
            if target.get(i) == letter:
                del hints[i]
    colours = []
    for i, letter in enumerate(guess):
        if target.get(i) == letter:
            colours.append("green")
            continue
        limit = reach
        if WARM:
            if colours[-1:] == ["yellow"]:
                limit += 1
        distances = {j: abs(i - j) for j, other in hints.items() if other == letter}
        if WRAP:
            distances = {j: min(gap, max(len(guess), len(answer)) - gap) for j, gap in distances.items()}
        near = [j for j, gap in distances.items() if (gap <= limit if INCLUSIVE else gap < limit)]
        if USE_UP:
            if near:
                del hints[near[0]]
        colours.append("yellow" if near else "grey")
    if ABSORB:
        colours = [colours[i - 1] if colour == "grey" and 0 < i < len(colours) - 1 and colours[i - 1] == colours[i + 1] else colour for i, colour in enumerate(colours)]
    letters = list(zip(guess, colours))
    tiles = []
    for letter, colour in (letters if CUT_FROM_LEFT else reversed(letters)):
        joins = bool(tiles) and tiles[-1][1] == colour and len(tiles[-1][0]) < max_tile
        if SPLIT_DOUBLES:
            joins = joins and letter not in tiles[-1][0]
        if joins:
            tiles[-1] = (tiles[-1][0] + letter, colour)
        else:
            tiles.append((letter, colour))
    return tiles if CUT_FROM_LEFT else [(text[::-1], colour) for text, colour in reversed(tiles)]


# The generator of its calls.
def generate(rng, size):
    alphabet = rng.sample("aeilnorst", rng.randint(4, 5))
    answer = "".join(rng.choice(alphabet) for _ in range(max(1, size + rng.choice([0, 0, 0, -1, 1]))))
    guess = "".join(answer[i] if i < len(answer) and rng.random() < 0.2 else rng.choice(alphabet) for i in range(size))
    if rng.random() < 0.3:
        guess = guess.capitalize()
    return dict(guess=guess, answer=answer, reach=rng.randint(2, 3), max_tile=rng.randint(2, 3))
