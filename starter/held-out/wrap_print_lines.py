# A model wrote this function with switches, from examples/subjects.txt:8.
SUMMARY = (
    "Wraps `words` into lines, with single spaces between the words of a line. A line's width is normally "
    '`width`. A word normally goes on the current line if the line with that word fits its width, and '
    'otherwise starts a new line. The first word of a line is always placed, however long. Returns the '
    'lines, padded with spaces.'
)
RULES = {
    'ECHO': 'Before anything else, a word equal to the word directly before it in the input is dropped.',
    'SENTENCE': 'A word never joins a line that ends in a full stop and holds at least two words.',
    'CARRY': (
        'When a word starts a new line, a one-character word at the end of the line before moves down in '
        'front of it, unless it is alone on its line. This happens even if the new line gets too long.'
    ),
    'HANG': 'A final comma or full stop of the word being placed does not count when its fit is tested.',
    'NARROW': (
        "When a fit is tested, a line's width is 2 less if the line before it, as it stands at that moment, "
        'does not end in a full stop. The first line has the full width.'
    ),
    'WIDOW': (
        'After all words are placed, a last line with only one word takes the last word of the line before, '
        'if that line has more than two words. The word moves down regardless of width.'
    ),
}
CHOICES = {
    'EXACT': (
        'On: A line fits if it is at most as long as its width. Off: A line fits only if it is shorter than '
        'its width.'
    ),
    'SPACES': (
        "On: The spaces between words count when a fit is tested. Off: Only the words' own characters count "
        'when a fit is tested.'
    ),
    'PAD': (
        'On: Finished lines are padded with spaces to `width`, and longer ones stay as they are. Off: '
        'Finished lines are padded with spaces to the length of the longest line.'
    ),
    'RIGHT': 'On: Padding goes on the left of a line. Off: Padding goes on the right of a line.',
}

def wrap_print_lines(words: list[str], width: int) -> list[str]:
    if ECHO:
        words = [word for index, word in enumerate(words) if index == 0 or word != words[index - 1]]
    lines = []
    for word in words:
        if not lines:
            lines.append([word])
            continue
        line = lines[-1]
        length = len(" ".join(line + [word]) if SPACES else "".join(line + [word]))
        if HANG:
            if word.endswith((",", ".")):
                length -= 1
        if NARROW:
            if len(lines) > 1 and not lines[-2][-1].endswith("."):
                length += 2
        fits = length <= width if EXACT else length < width
        if SENTENCE:
            if len(line) >= 2 and line[-1].endswith("."):
                fits = False
        if fits:
            line.append(word)
        else:
            lines.append([word])
            if CARRY:
                if len(line) > 1 and len(line[-1]) == 1:
                    lines[-1].insert(0, line.pop())
    if WIDOW:
        if len(lines) > 1 and len(lines[-1]) == 1 and len(lines[-2]) > 2:
            lines[-1].insert(0, lines[-2].pop())
    texts = [" ".join(line) for line in lines]
    size = width if PAD else max(map(len, texts), default=0)
    return [text.rjust(size) if RIGHT else text.ljust(size) for text in texts]


# The generator of its calls.
INPUTS = (
    '`words` is a non-empty list of non-empty words made of letters in any case, each perhaps ending in one '
    "of ',', '.', '?' and '!', where words may repeat or be longer than `width`, and `width` is a whole "
    'number of at least 1.'
)


def draw_words(rng, size, sentences):
    words = []
    while len(words) < size:
        for word in rng.choice(sentences).split():
            words += [word] * (2 if rng.random() < 0.07 else 1)
    return words[:size]


def generate(rng, size):
    sentences = [
        "I set a page.", "We mix red ink.", "Go on.", "Yes, I do.", "It is a proof.", "Now I print it.", "Done.",
        "Add a line, then go.", "Cut a card.", "So am I.", "Ink up, Ann.", "A bit more.", "No, it is wet.",
        "Bob and I fold it.", "Get a pen.", "We set type.",
    ]
    return dict(words=draw_words(rng, size, sentences), width=rng.randint(8, 13))


def generate_wide(rng, size):
    sentences = [
        "Yesterday I bought a newspaper.", "The harbour was quiet, and a ferry waited.", "Could I borrow a ladder?",
        "Please send a reply by Friday.", "What a wonderful morning!", "Thanks, everyone.", "Plan B worked.",
        "Unfortunately, I missed a train.", "A letter came from NASA.", "Keep a copy, just in case.", "Stop.",
        "She wrote a long, careful introduction.", "Maria and I share a garden.", "Rain fell all night.",
    ]
    width = rng.choice([rng.randint(1, 13), rng.randint(12, 24), rng.randint(14, 18 + size * 3 // 2)])
    return dict(words=draw_words(rng, size, sentences), width=width)
