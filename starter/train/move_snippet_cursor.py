# A model wrote this function with switches, from examples/subjects.txt:144.
SUMMARY = (
    "Moves a snippet's cursor over the whitespace-separated words of a text, starting at word 0. Hits "
    "are the words that are in query. Step 'n' goes to the nearest hit after the cursor and 'p' to the "
    "nearest hit before it, and the cursor stays if there is none; '>' and '<' move it by stride words, "
    'stopping at the ends. Other characters are ignored. Returns (index, word) of the cursor after each '
    'step, or an empty list for a text without words.'
)
RULES = {
    'WRAP': (
        "An 'n' or 'p' with no hit at all in its direction can reach all hits, the cursor's own too, the "
        'nearest being the first from the other end of the text; this is decided before any preference.'
    ),
    'RUNS': 'A hit directly after another query word is no hit.',
    'UNSEEN': (
        "Of the hits that an 'n' or 'p' can reach, only those on which no step of any kind has ended yet "
        'are considered, if there are any; the starting position does not count as such an end.'
    ),
    'OTHER_WORD': (
        'Just before the nearest hit is taken, hits spelt like the word under the cursor are set aside if '
        'any other remains.'
    ),
    'ACCELERATE': (
        "A '>' or '<' that repeats the step directly before it, ignored characters aside, moves twice the "
        'stride; this never adds up.'
    ),
    'SNAP': (
        "A '>' or '<' that ends on no hit goes one word further in its direction if that word is a hit."
    ),
}
CHOICES = {
    'IGNORE_CASE': (
        'On: Words and query are put in lower case first, also for the result. Off: Letter case matters.'
    ),
    'START_AT_HIT': (
        'On: The cursor starts at the first hit instead, if there is one. Off: The cursor always starts at '
        'word 0.'
    ),
    'LIST_STAYS': (
        'On: A step that leaves the cursor in place is listed too. Off: A step that leaves the cursor in '
        'place is not listed, but still counts as a step.'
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
def generate(rng, size):
    query = rng.sample(["cat", "red", "map", "sea", "tea"], 2)
    words = [rng.choice(query * 2 + ["the", "a", "on", "old", "is"]) for _ in range(rng.randint(8, 12))]
    words = [word.capitalize() if rng.random() < 0.12 else word for word in words]
    return dict(text=" ".join(words), query=query, steps="".join(rng.choice("nnnpp>>><") for _ in range(size)), stride=rng.randint(1, 3))
