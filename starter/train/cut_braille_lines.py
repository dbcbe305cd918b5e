# A model wrote this function with switches, from examples/subjects.txt:214.
SUMMARY = (
    'Cuts a text into braille lines. The text is split at whitespace into words. Each character is '
    "written as a piece: a capital as '^' and its lower-case form, a digit that does not follow a digit "
    "in its word as '#' and the digit, and anything else as itself. Words are joined by spaces into "
    'lines; a word that does not fit the current line, as measured by width, starts a new line, and a '
    'word too long for any line stands alone. Returns the lines.'
)
RULES = {
    'CAPS_WORD': (
        "A word of at least 2 characters that are all capitals is written in lower case with '^^' in front, "
        'as part of its first piece, and no other capital signs.'
    ),
    'LETTER_SIGN': (
        "A lower-case letter directly after a digit in its word gets ';' in front, as part of its piece."
    ),
    'NUMBER_RUN': (
        "A word that starts with a digit loses its first '#' if it joins a line that ends in a digit; it is "
        'measured without it for that line, and keeps it on a new line.'
    ),
    'SPLIT': (
        'A word that does not fit the current line puts there, after the space, as many of its pieces as '
        "fit together with a '-' after them, if that is at least 1 and not all; the remaining pieces start "
        "the new line unchanged and are not split again. The text's first word is never split."
    ),
    'INDENT': (
        'A line after the first starts with a space, which counts towards its length, unless the line '
        'before it starts with one.'
    ),
    'NO_ORPHAN': (
        'When a new line is started and the old one, after any split, has several words and ends in a word '
        'of exactly 1 cell that is no digit, that word moves down to the start of the new line, if both '
        'then fit with their space and any indent.'
    ),
}
CHOICES = {
    'INCLUSIVE': (
        'On: A line fits if it has at most width cells. Off: A line fits if it has fewer than width cells.'
    ),
    'SIGN_AFTER': (
        'On: The sign of a single capital stands after its letter. Off: The sign of a single capital stands '
        'before its letter.'
    ),
    'DASH_BREAKS': (
        "On: Each '-' in the text is first replaced by a space. Off: A '-' in the text is an ordinary "
        'character.'
    ),
    'PAD': 'On: Finished lines are padded with spaces to width. Off: Finished lines are not padded.',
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
def generate(rng, size):
    words = [rng.choice(["a", "a", "a", "to", "bus", "Al", "I", "UK", "BBC", "7", "12", "4b", "2nd", "go-to"]) for _ in range(size)]
    return {"text": " ".join(words), "width": rng.randint(7, 10)}
