# A model wrote this function with switches, from examples/subjects.txt:140.
SUMMARY = (
    'Applies the keystrokes `keys` to an empty line and compares the result with `target`. Normally the '
    "arrows '<' and '>' move the cursor one place left and right, and '#' deletes the character before the "
    'cursor, if any. Any other character is typed: normally it is inserted at the cursor, which moves '
    "behind it. Each character of the final line gets a mark. The mark is '=' if `target` has the same "
    "character at the matching position, otherwise '~' if it can take an equal character of `target` that "
    "no '=' or other '~' uses, and otherwise 'x'. Returns the line and the text of its marks."
)
RULES = {
    'FAST': (
        'An arrow that equals the key directly before it in `keys` moves 2 places, not 1. This holds for '
        'every arrow of a run after the first.'
    ),
    'OVERTYPE': (
        'A character typed directly after an arrow key replaces the character after the cursor, if there is '
        'one.'
    ),
    'DEBOUNCE': (
        'A typed character is ignored, and changes nothing in the line, if the 2 characters before the '
        'cursor both equal it.'
    ),
    'RESTORE': (
        "A '>' pressed at the end of the line first appends the character most recently deleted by '#' and "
        'not yet restored, if there is one. The cursor then moves as usual from where it was.'
    ),
    'FORWARD': "A '#' pressed at the start of the line deletes the character after the cursor, if any.",
    'NEAR_ONLY': (
        "A '~' can take only a character of `target` that is at most 2 positions away from the position "
        'that matches its own.'
    ),
}
CHOICES = {
    'WRAP': (
        "On: A move past one end of the line continues from the other end: the cursor's places, from 0 to "
        "the line's length, form a ring. Off: A move of the cursor stops at the ends of the line."
    ),
    'FROM_RIGHT': (
        "On: The '~' marks are given from right to left, each taking the rightmost possible character of "
        "`target`. Off: The '~' marks are given from left to right, each taking the leftmost possible "
        'character of `target`.'
    ),
    'ALIGN_END': (
        'On: Positions in the line and in `target` are matched with their ends aligned. Off: Positions in '
        'the line and in `target` are matched with their starts aligned.'
    ),
    'SHOW_CURSOR': (
        "On: The returned line has a '|' at the cursor, added after the marks are given. Off: The returned "
        'line does not show the cursor.'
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
INPUTS = (
    "`keys` is a non-empty text of letters in any case, spaces, '<', '>' and '#', and `target` is a "
    'non-empty text of letters in any case and spaces.'
)


def draw_typing(rng, word):
    place = rng.randrange(len(word))
    double = next((i for i in range(1, len(word)) if word[i] == word[i - 1]), place)
    wrong = rng.choice([letter for letter in "aeost" if letter != word[place]])
    back = len(word) - place - 1
    return rng.choice([
        word,
        word[:double] + word[double] + word[double:],
        word[:double] + word[double] + word[double:],
        word[:place] + wrong + "#" + word[place:],
        word[:place] + word[place + 1:] + "<" * back + word[place],
        word[:place] + wrong + word[place + 1:] + "<" * (back + 1) + word[place] + ">" * back,
        word[:place] + word[place + 1:place + 2] + word[place] + word[place + 2:],
        word + "#" * rng.randint(1, 2) + ">" * rng.randint(1, 2),
        wrong + "<#" + word,
        word + "<" * len(word) + "#" + word[0],
        word[1:] + word[0],
    ])


def generate(rng, size):
    words = ["too", "see", "all", "egg", "off", "add", "noon", "seen", "tell", "test", "toot", "else", "sees", "that"]
    words = rng.sample(words, 1 + size // 7)
    keys = " ".join(draw_typing(rng, word) for word in words)
    return {"keys": keys, "target": " ".join(words + (["it"] if rng.random() < 0.15 else []))}


def generate_wide(rng, size):
    words = rng.choice([
        "Hello Anna we will meet at the coffee shop tomorrow", "Please address the letter to our committee soon",
        "Bill took three little green apples from a barrel", "The BBC will air a football match next week",
    ]).split()
    count = 1 + size // 5
    start = rng.randint(0, len(words) - count)
    words = words[start:start + count]
    typed = [word.lower() if rng.random() < 0.2 else word for word in words if rng.random() < 0.9] or words
    return {"keys": " ".join(draw_typing(rng, word) for word in typed), "target": " ".join(words)}
