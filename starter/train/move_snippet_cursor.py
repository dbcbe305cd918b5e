# A model wrote this function with switches, from examples/subjects.txt:144.
SUMMARY = (
    "Moves a snippet's cursor over the whitespace-separated words of `text`, by the characters of `steps`. "
    "Hits are normally all the words that are in `query`. Step 'n' can reach the hits after the cursor, and "
    "'p' those before it. Either step normally goes to the nearest hit it can reach, and stays if there is "
    "none. Steps '>' and '<' normally move `stride` words forwards and back, stopping at the ends. Other "
    'characters are ignored. Returns (index, word) of the cursor after each step that is listed, or an '
    'empty list for a text without words.'
)
RULES = {
    'WRAP': (
        "An 'n' or 'p' with no hit at all in its direction can reach all hits, even the one under the "
        'cursor. The nearest is the first one met when coming from the other end of the text. This is '
        'decided before any preference among hits.'
    ),
    'RUNS': 'A word directly after a word that is in `query` is no hit.',
    'UNSEEN': (
        "Of the hits that an 'n' or 'p' can reach, only those on which no step of any kind has ended yet "
        'are considered, if there are any. The starting position does not count as the end of a step.'
    ),
    'OTHER_WORD': (
        "Just before an 'n' or 'p' takes the nearest hit, hits spelt like the word under the cursor are set "
        'aside if any other hit is still considered.'
    ),
    'ACCELERATE': (
        "A '>' or '<' that repeats the step directly before it, ignored characters aside, moves twice "
        '`stride`. Further repeats move no more than twice `stride`.'
    ),
    'SNAP': (
        "A '>' or '<' that ends on no hit goes one word further in its direction if that word is a hit."
    ),
}
CHOICES = {
    'IGNORE_CASE': (
        'On: `text` and `query` are put in lower case first, and the result shows lower-case words. Off: '
        'Words keep their case, and case matters.'
    ),
    'START_AT_HIT': (
        'On: The cursor starts at the first hit, or at the first word if there is no hit. Off: The cursor '
        'always starts at the first word.'
    ),
    'LIST_STAYS': (
        'On: Every step is listed, even one that leaves the cursor in place. Off: Only steps that move the '
        'cursor are listed, but the others still count as steps.'
    ),
    'FROM_ONE': 'On: Reported indexes count from 1. Off: Reported indexes count from 0.',
}

def move_snippet_cursor(text: str, query: list[str], steps: str, stride: int) -> list[tuple[int, str]]:
    if IGNORE_CASE:
        text, query = text.lower(), [word.lower() for word in query]
    words = text.split()
    if not words:
        return []
    hits = [i for i, word in enumerate(words) if word in query]
    if RUNS:
        hits = [i for i in hits if i - 1 not in hits]
    cursor = min(hits, default=0) if START_AT_HIT else 0
    trail = []
    if UNSEEN:
        seen = set()
    if ACCELERATE:
        previous = None
    for step in steps:
        if step not in "np<>":
            continue
        direction = 1 if step in "n>" else -1
        if step in "np":
            options = [i for i in hits[::direction] if (i - cursor) * direction > 0]
            if WRAP:
                options = options or hits[::direction]
            if UNSEEN:
                options = [i for i in options if i not in seen] or options
            if OTHER_WORD:
                options = [i for i in options if words[i] != words[cursor]] or options
            target = options[0] if options else cursor
        else:
            target = cursor + direction * stride
            if ACCELERATE:
                if step == previous:
                    target += direction * stride
            target = max(0, min(len(words) - 1, target))
            if SNAP:
                if target not in hits and target + direction in hits:
                    target += direction
        if LIST_STAYS or target != cursor:
            trail.append((target + 1 if FROM_ONE else target, words[target]))
        cursor = target
        if UNSEEN:
            seen.add(cursor)
        if ACCELERATE:
            previous = step
    return trail


# The generator of its calls.
INPUTS = (
    '`text` is a possibly empty text of words made of letters in any case, with spaces or line breaks '
    'between them; `query` is a possibly empty list of words in any case; `steps` is a non-empty text of '
    "'n', 'p', '>', '<' and spaces; `stride` is a whole number of at least 1."
)


def draw_words(rng, count, adjectives, nouns, links):
    words = []
    for i in range(count):
        words += [rng.choice(links)] if i else []
        words += ["the"] + [rng.choice(adjectives)] * (rng.random() < 0.6) + [rng.choice(nouns)]
    return [word.capitalize() if word in adjectives + nouns and rng.random() < 0.15 else word for word in words]


def generate(rng, size):
    adjectives = rng.sample(["red", "old", "big"], 1)
    nouns = rng.sample(["cat", "map", "box", "dog", "cup"], 2)
    words = draw_words(rng, rng.randint(3, 4), adjectives, nouns, ["on", "by", "and", "near"])
    query = rng.choice([adjectives + nouns[:1], adjectives + nouns[:1], nouns])
    steps = "".join(rng.choice("nnnpp>>><") for _ in range(size))
    return dict(text=" ".join(words), query=query, steps=steps, stride=rng.randint(1, 3))


def generate_wide(rng, size):
    adjectives = rng.sample(["quiet", "northern", "little", "wooden", "white", "famous", "narrow", "new"], 2)
    nouns = rng.sample(["harbour", "bridge", "garden", "mill", "lighthouse", "station", "inn", "market", "tower"], 4)
    words = draw_words(rng, rng.randint(1, 5 + size // 2), adjectives, nouns, ["behind", "beside", "and", "opposite"])
    text = words[0] + "".join(rng.choice([" "] * 30 + ["  ", "\n"]) + word for word in words[1:])
    query = rng.sample(adjectives + nouns, rng.choice([0, 1, 2, 2, 3, 3, 3, 4, 4, 5]))
    query = [rng.choice([word] * 12 + [word.title(), word.upper()]) for word in query]
    steps = "".join(rng.choice("nnnpp>>><<") + " " * (rng.random() < 0.06) for _ in range(size))
    stride = rng.randint(1, 3 + len(words) // 5)
    return dict(text="" if rng.random() < 0.03 else text, query=query, steps=steps, stride=stride)
