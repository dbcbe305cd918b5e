# A model wrote this function with switches, from examples/subjects.txt:211.
SUMMARY = (
    'Splits words into syllables with a limited number of hyphens. Characters listed in vowels, in '
    "exactly that case, are vowels, and all others are consonants; each run of vowels is a syllable's "
    'core. Between two cores there is one possible break, somewhere among the consonants. Words are '
    'handled one by one, and each break made uses one of the hyphens while any are left. Returns the '
    "words, in input order, with '-' at the breaks made."
)
RULES = {
    'CLUSTER': 'A break that would separate two different consonants moves 1 to the left, once.',
    'EDGES': (
        'A break that would leave a single letter at the start or end of the word is not possible; this is '
        'judged after any move.'
    ),
    'REPEAT': (
        'A word that has been handled before, with the same case, is written as it was then, whatever the '
        'limits, and uses no hyphens; it still counts as a handled word, one that used 0.'
    ),
    'TWO_EACH': 'A word makes at most 2 breaks.',
    'SHARE': (
        'A word that is not the last in handling order, repeats and words without breaks included, may use '
        'at most half of the hyphens left at its turn, rounded up.'
    ),
    'REST': 'A word handled directly after one that used at least 2 hyphens makes at most 1 break.',
}
CHOICES = {
    'LAST_CONSONANT': (
        'On: The break lies before the last consonant between the cores. Off: The break lies after the '
        'first consonant between the cores.'
    ),
    'FROM_LEFT': (
        'On: A word that cannot make all its breaks makes the leftmost ones. Off: A word that cannot make '
        'all its breaks makes the rightmost ones.'
    ),
    'LONG_FIRST': (
        'On: Words are handled from longest to shortest, in the basic order on ties. Off: Words are handled '
        'in the basic order.'
    ),
    'FROM_END': (
        'On: The basic order is from the last word to the first. Off: The basic order is from the first '
        'word to the last.'
    ),
}

def hyphenate_words(words: list[str], vowels: str, hyphens: int) -> list[str]:
    order = list(range(len(words)))
    if FROM_END:
        order.reverse()
    if LONG_FIRST:
        order.sort(key=lambda index: -len(words[index]))
    written = list(words)
    if REPEAT:
        known = {}
    if REST:
        tired = False
    for index in order:
        word = words[index]
        if REPEAT:
            if word in known:
                written[index] = known[word]
                if REST:
                    tired = False
                continue
        cores = [place for place, letter in enumerate(word) if letter in vowels]
        breaks = [after - 1 if LAST_CONSONANT else before + 2 for before, after in zip(cores, cores[1:]) if after - before > 1]
        if CLUSTER:
            breaks = [place - 1 if word[place - 1] not in vowels and word[place] not in vowels and word[place - 1] != word[place] else place for place in breaks]
        if EDGES:
            breaks = [place for place in breaks if 1 < place < len(word) - 1]
        allowed = hyphens
        if SHARE:
            if index != order[-1]:
                allowed = (hyphens + 1) // 2
        if TWO_EACH:
            allowed = min(allowed, 2)
        if REST:
            if tired:
                allowed = min(allowed, 1)
        made = breaks[:allowed] if FROM_LEFT else breaks[::-1][:allowed]
        hyphens -= len(made)
        written[index] = "".join("-" + letter if place in made else letter for place, letter in enumerate(word))
        if REPEAT:
            known[word] = written[index]
        if REST:
            tired = len(made) >= 2
    return written


# The generator of its calls.
def generate(rng, size):
    pool = ["banana", "animal", "avocado", "umbrella", "alligator", "harmonica", "zebra", "opera", "caterpillar", "lemon", "tea", "america", "helicopter", "basket"]
    pool = rng.sample(pool, min(len(pool), 3 + size // 2))
    return dict(words=[rng.choice(pool) for _ in range(size)], vowels="aeiou", hyphens=rng.randint(max(1, size // 2), size + 4))
