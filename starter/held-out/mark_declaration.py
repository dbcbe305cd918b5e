# A model wrote this function with switches, from examples/subjects.txt:177.
SUMMARY = (
    "Marks a traveller's declaration word by word. Each word is one unit of a good, and values gives "
    'its value; a word not in values is kept as it is and otherwise ignored. The allowance left starts '
    'as allowance. A unit is free, and written as it is, if its value is at most what is left, which '
    "then drops by the value. Any other unit is dutiable and is written with ':' and its dutiable "
    'amount, by default its value after any adjustment. Returns the words joined by spaces. A value '
    'equal to what is left is within it.'
)
RULES = {
    'REPEAT': 'A unit\'s value is 1 higher for each earlier free unit of the same good.',
    'PAIR': (
        'A unit directly after the same word, with not even an unknown word between, has its value halved, '
        'rounded down but at least 1, after any raise.'
    ),
    'FLAGGED': (
        'A unit is never free, and uses no allowance, if the known unit before it was dutiable and of '
        'another good, and was not itself stopped in this way.'
    ),
    'TOLERANCE': (
        'Once per declaration, a unit that is not barred from being free and whose value is exactly 1 too '
        'high to be free is free, and leaves an allowance of 0.'
    ),
    'CREDIT': (
        'After each dutiable unit, whatever the reason and after it has used up any allowance, the '
        'allowance left grows by 1.'
    ),
    'SURCHARGE': (
        'The amount written for a dutiable unit is 1 higher if an earlier unit of the same good was '
        'dutiable.'
    ),
}
CHOICES = {
    'PARTIAL': (
        'On: A unit that is dutiable for its value alone uses up what is left, and that much comes off its '
        'amount. Off: A dutiable unit leaves the allowance untouched.'
    ),
    'BACKWARDS': (
        "On: Words are handled from last to first, which is what 'earlier', 'before' and 'after' then refer "
        'to, but are returned in their own order. Off: Words are handled from first to last.'
    ),
    'IGNORE_CASE': (
        'On: The declaration is put in lower case before anything else. Off: The declaration keeps its '
        'case, and case matters.'
    ),
}
FIXED = {'INCLUSIVE': True}

def mark_declaration(declaration: str, values: dict[str, int], allowance: int) -> str:
    words = (declaration.lower() if IGNORE_CASE else declaration).split()
    if BACKWARDS:
        words.reverse()
    left = allowance
    marked = []
    if FLAGGED:
        flagged = None
    if TOLERANCE:
        tolerated = False
    if SURCHARGE:
        charged = set()
    for word in words:
        if word not in values:
            marked.append(word)
            continue
        value = values[word]
        if REPEAT:
            value += marked.count(word)
        if PAIR:
            if marked and words[len(marked) - 1] == word:
                value = max(1, value // 2)
        room = left if INCLUSIVE else left - 1
        free = value <= room
        if FLAGGED:
            stopped = flagged not in (None, word)
            free = free and not stopped
        if TOLERANCE:
            if value == room + 1 and not tolerated and (not stopped if FLAGGED else True):
                tolerated = free = True
                left = value
        if FLAGGED:
            flagged = None if free or stopped else word
        if free:
            left -= value
            marked.append(word)
            continue
        if PARTIAL:
            if (not stopped if FLAGGED else True):
                value -= left
                left = 0
        if CREDIT:
            left += 1
        if SURCHARGE:
            if word in charged:
                value += 1
            charged.add(word)
        marked.append(f"{word}:{value}")
    return " ".join(marked[::-1] if BACKWARDS else marked)


# The generator of its calls.
def generate(rng, size):
    values = {"tea": rng.randint(1, 2), "wine": rng.randint(2, 4), "gin": rng.randint(4, 6)}
    words = [rng.choice(["tea", "tea", "tea", "wine", "wine", "wine", "gin", "gin", "map"]) for _ in range(size)]
    words = [word.title() if rng.random() < 0.06 else word for word in words]
    return {"declaration": " ".join(words), "values": values, "allowance": rng.randint(size + 1, 2 * size + 3)}
