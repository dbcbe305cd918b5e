# A model wrote this function with switches, from examples/subjects.txt:8.
SUMMARY = (
    'Wraps a list of non-empty words into lines, joined by single spaces. A word goes on the current '
    'line if it fits the width, and otherwise starts a new line; the first word of a line is always '
    'placed, however long. Returns the lines.'
)
RULES = {
    'ECHO': 'Before anything else, a word equal to the word directly before it in the input is dropped.',
    'SENTENCE': 'A word never joins a line that ends in a full stop and holds at least two words.',
    'CARRY': (
        'When a word starts a new line, a one-character word at the end of the line before moves down in '
        'front of it, if it is not alone there, even if the new line gets too long.'
    ),
    'HANG': 'A final comma or full stop of the word being placed does not count when its fit is tested.',
    'NARROW': (
        'When a fit is tested, a line has 2 less width if the line before it, after any word has moved '
        'down, does not end in a full stop; the first line has the full width.'
    ),
    'WIDOW': (
        'At the end, if the last line has one word and the line before has more than two, the last word of '
        'that line moves down, regardless of width.'
    ),
}
CHOICES = {
    'EXACT': 'On: A line may be exactly as long as its width. Off: A line must stay shorter than its width.',
    'SPACES': (
        "On: The spaces between words count when a fit is tested. Off: Only the words' own characters count "
        'when a fit is tested.'
    ),
    'PAD': (
        'On: Finished lines are padded with spaces to the given width, and longer ones stay as they are. '
        'Off: Finished lines are padded with spaces to the length of the longest line.'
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
def generate(rng, size):
    pool = ["a", "I", "a", "we", "to", "ink", "set", "type", "page", "print", "it.", "go.", "up,", "red,", "done."]
    words = []
    for _ in range(size):
        words.append(words[-1] if words and rng.random() < 0.12 else rng.choice(pool))
    return dict(words=words, width=rng.randint(8, 13))
