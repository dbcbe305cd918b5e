# A model wrote this function with switches, from examples/subjects.txt:68.
SUMMARY = (
    'Colours each letter of `guess` against `answer` and cuts the guess into tiles. The two words are '
    "aligned at one end, and positions are compared in that alignment. A letter is 'green' if the answer "
    "has it at the same position. Otherwise it is normally 'yellow' if the answer has it at a distance "
    "within the letter's reach, and 'grey' if not. The reach is normally `reach`. Tiles are formed one by "
    'one from one end. A tile normally takes neighbouring letters of one colour until it has `max_tile` '
    'letters. Returns (letters, colour) for each tile, with tiles and letters written from left to right.'
)
RULES = {
    'USE_UP': (
        'Letters are coloured from left to right, and each answer position makes at most one letter yellow. '
        'A yellow letter uses up the leftmost answer position that could make it yellow. Green letters use '
        'up nothing by this rule.'
    ),
    'GREEN_HIDES': 'An answer position that the guess matches exactly makes no letter yellow.',
    'WRAP': 'Distances are measured the shorter way round a ring as long as the longer of the two words.',
    'WARM': (
        "A letter's reach is `reach` + 1 if the letter directly to its left was coloured yellow, before any "
        'later change of colours.'
    ),
    'SPLIT_DOUBLES': 'A letter that is already in the tile being formed starts a new tile.',
    'ABSORB': (
        'After all colouring, a grey letter whose two neighbours have the same colour takes that colour. '
        'All these changes are made at once.'
    ),
}
CHOICES = {
    'INCLUSIVE': (
        'On: A distance up to and including the reach is within it. Off: Only a distance below the reach is '
        'within it.'
    ),
    'CUT_FROM_LEFT': (
        'On: Tiles are formed starting from the left end of the guess. Off: Tiles are formed starting from '
        'the right end of the guess.'
    ),
    'IGNORE_CASE': (
        'On: `guess` and `answer` are put in lower case first. Off: Letters keep their case, and upper and '
        'lower case are different letters.'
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
INPUTS = (
    '`guess` and `answer` are non-empty words made of letters in any case and may differ in length, `reach` '
    'is a whole number of at least 0, and `max_tile` is a whole number of at least 1.'
)


def draw_pair(rng, length, words):
    words = sorted(words.split(), key=lambda word: abs(len(word) - length) + 2 * rng.random())
    guess, *others = rng.sample(words[:12], 5)
    return guess, max(others, key=lambda word: sum(letter in word for letter in guess))


def generate(rng, size):
    guess, answer = draw_pair(rng, size + 2, (
        "tea eat see tee set sea ate tree rest test seat east tear rate sees teen nest sent tent area "
        "tease reset steer treat state taste start tense sense eerie stare enter street tester letter settle "
        "rattle resent tenant lesson assets retreat settler rattles tenants starter nearest eastern "
        "interest restless sentinel tolerate entertain assistant resistant reiterate tolerant literate "
        "relentless transition retaliation orientation restoration alterations international"
    ))
    if rng.random() < 0.3:
        guess = guess.capitalize()
    return dict(guess=guess, answer=answer, reach=rng.randint(2, 3), max_tile=rng.randint(2, 3))


def generate_wide(rng, size):
    guess, answer = draw_pair(rng, size * 2 // 3 + 3, (
        "a I up ox book cook moon mood puppy poppy mummy cocoa comic madam banana bandana cabbage baggage common "
        "cocoon pepper hammock mammoth bookcase cookbook backpack backward comeback cucumber committee commitment "
        "bookkeeper bookkeeping hippopotamus accommodate accommodation communication recommendation "
        "recommendations misunderstanding understanding misunderstood characteristic uncharacteristic "
        "uncharacteristically telecommunications miscommunication responsibility irresponsibility "
        "incomprehensible comprehensive disproportionately counterproductive electroencephalogram"
    ))
    if rng.random() < 0.06:
        guess = rng.choice([answer, "a", "I"])
    guess, answer = [rng.choice([word] * 7 + [word.title(), word.title(), word.upper()]) for word in (guess, answer)]
    reach = rng.randint(0, 3 + len(guess) // 2)
    return dict(guess=guess, answer=answer, reach=reach, max_tile=rng.randint(1, 3 + len(guess) // 3))
