# A model wrote this function with switches, from examples/subjects.txt:177.
SUMMARY = (
    "Marks a traveller's `declaration` word by word. A word that is in `values` is one unit of that good, "
    'normally with the value given there. Any other word is no unit and is kept unmarked. The allowance '
    'left starts as `allowance`. A unit is normally free if its value is at most the allowance left, which '
    'then drops by the value. A free unit is kept unmarked. Any other unit is dutiable and is written with '
    "':' and its amount, normally its value after any rule has changed that value. Returns the words in "
    'their original order, joined by spaces.'
)
RULES = {
    'REPEAT': 'A unit\'s value is 1 higher for each earlier free unit of the same good.',
    'PAIR': (
        'A unit that comes directly after the same word, with no word of any kind between, has its value '
        'halved, rounded down but at least 1. This comes after any other rule raises the value.'
    ),
    'FLAGGED': (
        'A unit is stopped if the unit before it was dutiable, of another good, and not itself stopped. '
        'Words that are no units are skipped here. A stopped unit is always dutiable and uses no allowance.'
    ),
    'TOLERANCE': (
        'Once per declaration, a unit whose value is exactly 1 above the allowance left is free, and leaves '
        'an allowance of 0. This does not apply to a unit that another rule makes dutiable whatever its '
        'value.'
    ),
    'CREDIT': (
        'After each dutiable unit, the allowance left grows by 1. This holds whatever made the unit '
        'dutiable, and comes after it has used up any allowance.'
    ),
    'SURCHARGE': (
        'The amount written for a dutiable unit is 1 higher if an earlier unit of the same good was '
        'dutiable.'
    ),
}
CHOICES = {
    'PARTIAL': (
        'On: A unit that is dutiable only because its value is too high uses up the allowance left, and '
        'that much comes off its amount. Off: A dutiable unit uses up none of the allowance.'
    ),
    'BACKWARDS': (
        "On: Words are handled from last to first, and 'earlier', 'before' and 'after' in any rule refer to "
        'that order. Off: Words are handled from first to last.'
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
INPUTS = (
    '`declaration` is a non-empty text of words made of letters in any case, with single spaces between '
    'them; `values` is a non-empty dict from lower-case words to whole numbers of at least 1, and may lack '
    'a declared word; `allowance` is a whole number of at least 0.'
)


def generate(rng, size):
    values = {"tea": rng.randint(1, 2), "wine": rng.randint(2, 4), "gin": rng.randint(4, 6)}
    words = [rng.choice(["tea", "tea", "tea", "wine", "wine", "wine", "gin", "gin", "map"]) for _ in range(size)]
    words = [word.title() if rng.random() < 0.06 else word for word in words]
    return {"declaration": " ".join(words), "values": values, "allowance": rng.randint(size + 1, 2 * size + 3)}


def generate_wide(rng, size):
    goods = ["perfume", "cigars", "watch", "coffee", "whisky", "chocolate", "silk", "camera", "rum", "cheese"]
    goods = rng.sample(goods, rng.randint(1, 6))
    top = rng.choice([4, 7, 12, 30, 150])
    values = {good: rng.randint(1, top) for good in goods}
    others = rng.sample(["socks", "book", "toothbrush", "keys", "umbrella", "towel", "pen", "sandwich"], 2)
    words = [rng.choice(others if rng.random() < 0.1 else goods) for _ in range(size)]
    covered = sum(values.get(word, 0) for word in words[:rng.randint(1, size * 2 // 3 + 1)])
    allowance = 0 if rng.random() < 0.04 else max(0, covered + rng.choice([-1, -1, 0, 1, top // 2]))
    words = [rng.choice([word] * 24 + [word.title(), word.upper()]) for word in words]
    return {"declaration": " ".join(words), "values": values, "allowance": allowance}
