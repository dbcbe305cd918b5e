# A model wrote this function with switches, from examples/subjects.txt:212.
SUMMARY = (
    'Matches the words of the sentence `typed` with those of the sentence `right`. Words are separated by '
    'spaces, and positions count from 0. Each typed word has an expected position in `right`, normally its '
    'own position. In turn, each typed word considers the unused words of `right` within reach of its '
    'expected position, normally only those equal to it. It takes the one nearest to the expected position. '
    'The reach is normally `reach`. Returns two lists: (typed word, position taken or -1) in typed order, and '
    'the unused words of `right` in order. All words are returned as originally written.'
)
RULES = {
    'STUTTER': (
        'Before all else, a typed word that is written exactly like the one before it is removed. The removed '
        'word is not in the result, and positions are counted without it.'
    ),
    'DRIFT': (
        "A typed word's expected position is its own position plus the offset of the most recent match, if "
        "there is one. A match's offset is the position taken minus the typed word's own position."
    ),
    'TYPO': (
        'A typed word with no equal word available considers the unused words within reach that have its '
        'length and differ from it in exactly one character.'
    ),
    'ENDING': (
        'A typed word that finds nothing in any other way considers the unused words within reach that begin '
        'with it or with which it begins.'
    ),
    'WIDEN': (
        "After a typed word finds no match, the next word's reach is `reach` + 1. Several misses in a row do "
        'not widen it further.'
    ),
    'ONE_BACK': (
        'Once a typed word has taken a position below that of the match before it, no later word may go back. '
        'From there on, each word considers only positions above that of the latest match so far, however it '
        'is matched.'
    ),
}
CHOICES = {
    'IGNORE_CASE': (
        'On: Case is ignored when typed words are compared with right ones. Off: Case matters when typed '
        'words are compared with right ones.'
    ),
    'STRIP': (
        'On: Commas and full stops at the end of a word are ignored when typed words are compared with right '
        'ones. Off: Commas and full stops are ordinary characters.'
    ),
    'LOW_TIE': (
        'On: Of two equally near words of `right`, the earlier is taken. Off: Of two equally near words of '
        '`right`, the later is taken.'
    ),
    'INCLUSIVE': (
        'On: A word exactly as many positions away as the reach is within reach. Off: A word exactly as many '
        'positions away as the reach is out of reach.'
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
INPUTS = (
    '`typed` and `right` are non-empty texts of words separated by single spaces, each word made of letters '
    'in any case and perhaps followed by a comma or a full stop, and `reach` is a whole number of at least 1.'
)


def copy_out(rng, phrases, size, jump):
    right = []
    while len(right) <= size + jump:
        right += " ".join(rng.sample(phrases, len(phrases))).split()
    typed = right[:]
    for _ in range(1 + size // 3):
        start, length = rng.randrange(size), rng.randint(1, jump)
        slip = rng.choice(["skip", "repeat", "move", "move", "move", "move", "filler"])
        if slip == "skip" and len(typed) - length >= size:
            del typed[start:start + length]
        elif slip == "repeat":
            typed.insert(start, typed[start])
        elif slip == "filler":
            typed.insert(start, rng.choice(["and", "the", "so"]))
        else:
            typed.insert(start + length, typed.pop(start))
    words = []
    for word in typed[:size]:
        bare = word.rstrip(",.")
        slips = [bare.title(), bare + ",", bare + "s", bare[:-1] + rng.choice("erst"), bare[:3]]
        words.append(rng.choice([word] * 9 + [bare] * 3 + slips))
    text = " ".join(right[:size + rng.randint(0, jump)])
    return " ".join(words), text[:-1] + "." if text.endswith(",") else text


def generate(rng, size):
    phrases = [
        "day by day,", "step by step,", "on and on we go,", "row, row, row your boat,", "so far so good,",
        "bit by bit,", "no pain no gain,", "side by side,", "up and up and away,", "easy come easy go,",
    ]
    typed, right = copy_out(rng, phrases, size, 2)
    return dict(typed=typed, right=right, reach=rng.choice([1, 2, 2, 3, 3]))


def generate_wide(rng, size):
    phrases = [
        "It was the best of times, it was the worst of times.", "To be or not to be, that is the question.",
        "Tomorrow and tomorrow and tomorrow.", "Water, water everywhere.", "First come first served.",
        "Nothing ventured, nothing gained.", "Little by little the bird builds its nest.",
        "The BBC reported again and again.", "Generation after generation worked shoulder to shoulder.",
    ]
    reach = rng.choice([1, 2, 3, 4, 5, 6, 8, 12])
    typed, right = copy_out(rng, rng.sample(phrases, rng.randint(2, 5)), size, reach + 1)
    return dict(typed=typed, right=right, reach=reach)
