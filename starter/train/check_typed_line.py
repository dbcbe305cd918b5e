# A model wrote this function with switches, from examples/subjects.txt:140.
SUMMARY = (
    "Applies keystrokes to an empty line and compares the result with target. In keys, '<' and '>' move "
    "the cursor one place left and right within the line, '#' deletes the character before the cursor, "
    'if any, and any other character is inserted at the cursor, which moves behind it. Returns the line '
    "and a text with one mark per character of it: '=' if target has the same character at that "
    "position, otherwise '~' if it can take an equal character of target that no '=' or other '~' uses, "
    "otherwise 'x'."
)
RULES = {
    'FAST': (
        'An arrow that equals the key directly before it moves 2 places instead of 1, also as the third or '
        'later in a row.'
    ),
    'OVERTYPE': (
        'A character typed directly after an arrow key replaces the character after the cursor, if there is '
        'one.'
    ),
    'DEBOUNCE': (
        'A typed character is ignored if the 2 characters before the cursor both equal it; this is checked '
        'before any replacing.'
    ),
    'RESTORE': (
        "A '>' pressed at the end of the line, before anything else, appends the character most recently "
        "deleted by '#' and not yet restored, if any, and then moves as usual."
    ),
    'FORWARD': 'A \'#\' at the start of the line deletes the character after the cursor instead, if any.',
    'NEAR_ONLY': (
        "A '~' can take only a character of target at most 2 positions away, measured after the line and "
        'target are aligned.'
    ),
}
CHOICES = {
    'WRAP': (
        "On: A move past one end of the line continues from the other end, the cursor's places from 0 to "
        "the line's length forming a ring. Off: A move stops at the ends of the line."
    ),
    'FROM_RIGHT': (
        "On: The '~' marks are given from right to left, each taking the rightmost possible character. Off: "
        "The '~' marks are given from left to right, each taking the leftmost possible character."
    ),
    'ALIGN_END': (
        'On: Positions in the line and target are compared with their ends aligned. Off: Positions are '
        'compared with their starts aligned.'
    ),
    'SHOW_CURSOR': (
        "On: The returned line has a '|' at the cursor, which gets no mark. Off: The returned line does not "
        'show the cursor.'
    ),
}

def check_typed_line(keys: str, target: str) -> tuple[str, str]:
    line = []
    cursor = 0
    if RESTORE:
        deleted = []
    for index, key in enumerate(keys):
        if key in "<>":
            if RESTORE:
                if key == ">" and cursor == len(line) and deleted:
                    line.append(deleted.pop())
            step = 1 if key == ">" else -1
            if FAST:
                if index and keys[index - 1] == key:
                    step *= 2
            cursor = (cursor + step) % (len(line) + 1) if WRAP else max(0, min(len(line), cursor + step))
        elif key == "#":
            if FORWARD:
                if cursor == 0 and line:
                    cursor = 1
            if cursor:
                cursor -= 1
                if RESTORE:
                    deleted.append(line[cursor])
                del line[cursor]
        else:
            if DEBOUNCE:
                if line[:cursor][-2:] == [key, key]:
                    continue
            if OVERTYPE:
                if index and keys[index - 1] in "<>":
                    del line[cursor:cursor + 1]
            line.insert(cursor, key)
            cursor += 1
    wanted = dict(enumerate(target, len(line) - len(target) if ALIGN_END else 0))
    marks = ["=" if wanted.get(i) == char else "x" for i, char in enumerate(line)]
    spare = [i for i in wanted if i not in range(len(line)) or marks[i] != "="]
    for i in (reversed(range(len(line))) if FROM_RIGHT else range(len(line))):
        options = [j for j in spare if wanted[j] == line[i]]
        if NEAR_ONLY:
            options = [j for j in options if abs(j - i) <= 2]
        if marks[i] == "x" and options:
            spare.remove(options[-1] if FROM_RIGHT else options[0])
            marks[i] = "~"
    if SHOW_CURSOR:
        line.insert(cursor, "|")
    return "".join(line), "".join(marks)


# The generator of its calls.
def generate(rng, size):
    keys = ""
    while len(keys) < size:
        keys += rng.choice(["a", "b", "c", "ab", "ca", "bc", "aaa", "bb", "<", "<<", ">", "#", "#>", "<<#"])
    return {"keys": keys[:size], "target": "".join(rng.choice("abc") for _ in range(rng.randint(3, 7)))}
