# A model wrote this function with switches, from examples/subjects.txt:212.
SUMMARY = (
    'Matches the words of a typed sentence with those of the right one; words are separated by spaces, '
    'and positions count from 0. Each typed word in turn takes the nearest unused equal word of the '
    'right sentence that is within reach of where it is expected, which is its own position; nearness '
    'is measured from there too. Returns (typed word, position taken or -1) in typed order, and the '
    'unused words of the right sentence in order, all words as originally written.'
)
RULES = {
    'STUTTER': (
        'Before all else, a typed word exactly equal to the one before it is removed, and positions are '
        'counted without it.'
    ),
    'DRIFT': (
        "A word's expected position is shifted by the offset (position taken minus own position) of the "
        'most recent match.'
    ),
    'TYPO': (
        'A word with no equal word available considers the unused words within reach that have its length '
        'and differ in exactly one character.'
    ),
    'ENDING': (
        'A word that finds nothing in any other way considers the unused words within reach that begin with '
        'it or with which it begins.'
    ),
    'WIDEN': 'After a word finds no match, the reach is 1 greater for the next word; this never adds up.',
    'ONE_BACK': (
        'Once a word has taken a position below that of the most recent match, every later word considers, '
        'in all ways of matching, only positions above that of the then most recent match.'
    ),
}
CHOICES = {
    'IGNORE_CASE': (
        'On: Case is ignored when typed words are compared with right ones. Off: Case matters when typed '
        'words are compared with right ones.'
    ),
    'STRIP': (
        'On: Commas and full stops at the end of a word are ignored when typed words are compared with '
        'right ones. Off: Commas and full stops are ordinary characters.'
    ),
    'LOW_TIE': (
        'On: Of two equally near words the earlier is taken. Off: Of two equally near words the later is '
        'taken.'
    ),
    'INCLUSIVE': (
        'On: A word exactly reach positions away is within reach. Off: A word must be fewer than reach '
        'positions away.'
    ),
}

def match_typed_words(typed: str, right: str, reach: int) -> tuple[list[tuple[str, int]], list[str]]:
    words = typed.split()
    if STUTTER:
        words = [word for i, word in enumerate(words) if i == 0 or word != words[i - 1]]
    unused = dict(enumerate((right.lower() if IGNORE_CASE else right).split()))
    if STRIP:
        unused = {place: word.rstrip(",.") for place, word in unused.items()}
    matches = []
    if DRIFT:
        offset = 0
    if ONE_BACK:
        last, went_back = -1, False
    for position, word in enumerate(words):
        key = word.lower() if IGNORE_CASE else word
        if STRIP:
            key = key.rstrip(",.")
        expected = position + offset if DRIFT else position
        limit = reach if INCLUSIVE else reach - 1
        if WIDEN:
            if matches and matches[-1][1] < 0:
                limit += 1
        near = [place for place in unused if abs(place - expected) <= limit]
        if ONE_BACK:
            if went_back:
                near = [place for place in near if place > last]
        options = [place for place in near if unused[place] == key]
        if TYPO:
            options = options or [place for place in near if len(unused[place]) == len(key) and sum(a != b for a, b in zip(unused[place], key)) == 1]
        if ENDING:
            options = options or [place for place in near if unused[place].startswith(key) or key.startswith(unused[place])]
        chosen = min(options, key=lambda place: (abs(place - expected), place if LOW_TIE else -place), default=-1)
        matches.append((word, chosen))
        if options:
            del unused[chosen]
            if DRIFT:
                offset = chosen - position
            if ONE_BACK:
                last, went_back = chosen, went_back or chosen < last
    return matches, [word for place, word in enumerate(right.split()) if place in unused]


# The generator of its calls.
def generate(rng, size):
    pool = rng.sample(["the", "cat", "dog", "sees", "a", "red", "hat", "runs"], 3 if size < 8 else 5)
    right = [rng.choice(pool) for _ in range(max(1, size + rng.randint(-1, 1)))]
    typed = []
    for i in range(size):
        word = right[max(0, min(len(right) - 1, i + rng.choice([-2, -1, 0, 0, 1, 1, 2, 3])))]
        typed.append(rng.choice([word] * 7 + [word.upper(), word + ",", word + "es", word[:-1] + "o", "um"]))
    return dict(typed=" ".join(typed), right=" ".join(right) + rng.choice(["", "."]), reach=rng.choice([1, 2, 2, 3]))
