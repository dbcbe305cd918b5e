# A model wrote this function with switches, from examples/subjects.txt:214.
SUMMARY = (
    'Cuts a `text` into braille lines. The text is split at whitespace into words, and each character is '
    "written as a piece. Normally a capital's piece is its lower-case form with the sign '^'. A digit "
    "that does not follow a digit in its word is '#' and the digit, and anything else is itself. Each "
    'character written takes one cell. Words are joined by spaces into lines, and `width` decides what '
    'fits. Normally a word that does not fit the current line starts a new line, and a word too long for '
    'any line stands alone. Returns the lines.'
)
RULES = {
    'CAPS_WORD': (
        "A word of at least 2 characters that are all capitals is written in lower case, with '^^' in front "
        "and no other '^'. The '^^' is part of its first piece."
    ),
    'LETTER_SIGN': (
        "A lower-case letter directly after a digit in its word gets ';' in front, as part of its piece."
    ),
    'NUMBER_RUN': (
        "A word that starts with a digit loses its first '#' if it begins on a line that so far ends in a "
        "digit. The word is measured without that '#' for this line, but keeps it if it begins on a new "
        'line.'
    ),
    'SPLIT': (
        "A word that does not fit the current line is split if its first piece and a '-' still fit there "
        "after the space. As many pieces as fit with the '-' after them stay on that line. The remaining "
        "pieces start the new line unchanged and are not split again. The text's first word is never split."
    ),
    'INDENT': (
        'A line after the first starts with a space, which counts towards its length, unless the line before '
        'it starts with one.'
    ),
    'NO_ORPHAN': (
        "When a new line is started, the old line's last word moves down to its start if that word is "
        "exactly 1 cell, is no digit and is not the old line's only word. The old line is judged with all "
        'that was put on it. The word moves only if the new line still fits, counting all its spaces.'
    ),
}
CHOICES = {
    'INCLUSIVE': (
        'On: A line fits if it has at most `width` cells. Off: A line fits if it has fewer than `width` '
        'cells.'
    ),
    'SIGN_AFTER': (
        "On: A capital's own single '^' stands after its letter. Off: A capital's own single '^' stands "
        'before its letter.'
    ),
    'DASH_BREAKS': (
        "On: Before anything else, each '-' in `text` is replaced by a space. Off: A '-' in `text` is an "
        'ordinary character.'
    ),
    'PAD': (
        'On: Finished lines are padded at the end with spaces to `width`. Off: Finished lines are not '
        'padded.'
    ),
}

def cut_braille_lines(text: str, width: int) -> list[str]:
    room = width if INCLUSIVE else width - 1
    lines = []
    for word in (text.replace("-", " ") if DASH_BREAKS else text).split():
        pieces = []
        for index, char in enumerate(word):
            after_digit = word[:index][-1:].isdigit()
            piece = char
            if char.isupper():
                piece = char.lower() + "^" if SIGN_AFTER else "^" + char.lower()
            elif char.isdigit() and not after_digit:
                piece = "#" + char
            if LETTER_SIGN:
                if char.islower() and after_digit:
                    piece = ";" + char
            pieces.append(piece)
        if CAPS_WORD:
            if len(word) >= 2 and all(char.isupper() for char in word):
                pieces = ["^^" + word[0].lower()] + list(word[1:].lower())
        if not lines:
            lines.append("".join(pieces))
            continue
        joined = list(pieces)
        if NUMBER_RUN:
            if word[0].isdigit() and lines[-1][-1].isdigit():
                joined[0] = word[0]
        if len(lines[-1]) + 1 + len("".join(joined)) <= room:
            lines[-1] += " " + "".join(joined)
            continue
        if SPLIT:
            counts = [n for n in range(1, len(joined)) if len(lines[-1]) + 2 + len("".join(joined[:n])) <= room]
            if counts:
                lines[-1] += " " + "".join(joined[:counts[-1]]) + "-"
                pieces = pieces[counts[-1]:]
        line = "".join(pieces)
        if NO_ORPHAN:
            head, _, tail = lines[-1].rpartition(" ")
            needed = len(line) + 2
            if INDENT:
                needed += not lines[-1].startswith(" ")
            if head and len(tail) == 1 and not tail.isdigit() and needed <= room:
                lines[-1], line = head, tail + " " + line
        if INDENT:
            if not lines[-1].startswith(" "):
                line = " " + line
        lines.append(line)
    return [line.ljust(width) for line in lines] if PAD else lines


# The generator of its calls.
INPUTS = (
    '`text` is one or more words with one or two spaces between them, each word made of ASCII letters in '
    'any case, digits and the signs - , . ? and :, and `width` is a whole number of at least 3.'
)


def generate(rng, size):
    phrases = [
        "get a bus", "Al is a vet", "Flat 4b", "BBC 2 at 7", "a 2nd go", "dial 12 34", "a go-to pub", "in a UK zoo",
        "I had a nap", "6 7 8 go", "5pm on TV", "Jo has a CD", "e-mail a PDF", "buy 2 9v cells", "a 1st for Di",
    ]
    words = " ".join(rng.sample(phrases, size // 2 + 1)).split()[:size]
    return {"text": " ".join(words), "width": rng.randint(7, 10)}


def generate_wide(rng, size):
    phrases = [
        "Maria booked a window seat.", "Is there a lift?", "NASA sent a well-known probe", "Gate 23B opens at 10:45",
        "ring 0161 496 0735", "add a 250g pack,", "the 21st of March", "EXIT on level 3", "a twenty-minute walk",
        "McKay wrote a letter", "rooms 101 102 103", "UNESCO lists a castle", "take a 5mg tablet", "I need an X-ray",
        "Dear Christopher,", "plan b is a picnic", "scores 9 14 8 2", "an international flight", "open 9-17 daily",
    ]
    words = " ".join(rng.sample(phrases, size // 3 + 1)).split()[:size]
    text = words[0] + "".join(("  " if rng.random() < 0.04 else " ") + word for word in words[1:])
    width = rng.choice([3, 4, 5, 6, 9, 11, 12, 14, 16] + [rng.randint(11, 12 + size)] * 5)
    return {"text": text, "width": width}
