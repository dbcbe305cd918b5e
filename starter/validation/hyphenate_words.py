# A model wrote this function with switches, from examples/subjects.txt:211.
SUMMARY = (
    'Splits `words` into syllables, using a supply of `hyphens` hyphens. Characters listed in `vowels`, in '
    "exactly that case, are vowels, and all others are consonants. Each run of vowels is a syllable's core. "
    'Between two neighbouring cores there is normally one possible break, next to one of the consonants '
    'between them. The words are handled one by one, in an order that starts from a basic order: the input '
    'order or its reverse. A word normally makes all its possible breaks, each using one hyphen, as far as '
    "hyphens are left. Returns the words, in input order, with '-' at the breaks made."
)
RULES = {
    'CLUSTER': (
        'A possible break that would lie between two different consonants moves 1 letter to the left, once.'
    ),
    'EDGES': (
        'A break that would leave a single letter at the start or end of the word is not possible. This is '
        "judged at the break's final position."
    ),
    'REPEAT': (
        'A word that has been handled before, in the same case, is written as it was the first time, whatever '
        'any limit says. The repeat counts as a handled word that used 0 hyphens, and its hyphens do not '
        'count towards `hyphens`.'
    ),
    'TWO_EACH': 'A word makes at most 2 breaks.',
    'SHARE': (
        'A word may use at most half of the hyphens left at its turn, rounded up, unless it is the very last '
        'of all `words` in the order of handling.'
    ),
    'REST': 'A word handled directly after one that used at least 2 hyphens makes at most 1 break.',
}
CHOICES = {
    'LAST_CONSONANT': (
        'On: The possible break between two cores normally lies before the last consonant between them. Off: '
        'The possible break between two cores normally lies after the first consonant between them.'
    ),
    'FROM_LEFT': (
        'On: A word that cannot make all its breaks makes the leftmost ones. Off: A word that cannot make all '
        'its breaks makes the rightmost ones.'
    ),
    'LONG_FIRST': (
        'On: Words are handled from longest to shortest, in the basic order on ties. Off: Words are handled '
        'in the basic order.'
    ),
    'FROM_END': (
        'On: The basic order is from the last word to the first. Off: The basic order is from the first word '
        'to the last.'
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
INPUTS = (
    '`words` is a non-empty list of words, possibly repeated, made of letters in any case, `vowels` is a '
    'non-empty text of distinct letters in any case, and `hyphens` is a whole number of at least 0.'
)


def generate(rng, size):
    pool = (
        "banana animal avocado umbrella alligator harmonica zebra opera caterpillar lemon tea america helicopter "
        "basket"
    ).split()
    pool = rng.sample(pool, min(len(pool), 3 + size // 2))
    words = [rng.choice(pool) for _ in range(size)]
    return dict(words=words, vowels="aeiou", hyphens=rng.randint(max(1, size // 2), size + 4))


def generate_wide(rng, size):
    pool = (
        "international butterfly dictionary university electricity rhythm yesterday committee oxygen idea "
        "refrigerator strength encyclopedia beautiful mystery elephant responsibility abstract area kitchen "
        "hippopotamus ocean extraordinary balloon"
    ).split()
    pool = rng.sample(pool, min(len(pool), rng.randint(2, 3 + size)))
    words = [rng.choice(pool) for _ in range(size)]
    words = [rng.choice([word] * 12 + [word.title()] * 2 + [word.upper()]) for word in words]
    vowels = rng.choice(["aeiou", "aeiouy", "aeiouy", "aeiouAEIOU", "aeiouyAEIOUY", "aeiouyw", "aeo", "aiu"])
    hyphens = rng.choice([rng.randint(0, size), rng.randint(size, 2 * size), rng.randint(size, 3 * size + 2)])
    return dict(words=words, vowels=vowels, hyphens=hyphens)
