# A model wrote this function with switches, from examples/subjects.txt:63.
SUMMARY = (
    'Builds the filing form of a glossary `term` word by word. The term is put in one letter case and '
    'split at whitespace. A word that is in `articles`, ignoring case, is an article. Unless a rule says '
    'otherwise, articles are left out, all other words are kept, and a kept word that is too long is cut '
    'to `width` characters. Returns the written words joined by single spaces.'
)
RULES = {
    'SPLIT_HYPHENS': (
        'A word whose part before its first hyphen is an article is split at all its hyphens into separate '
        'words, and empty parts are dropped. This comes before any word is left out.'
    ),
    'INVERT': (
        'If the first word is an article and any word is kept, a comma, a space and that article are added at '
        "the end. The article is uncut and in the term's new case. The first word is judged after any rule "
        'that splits words.'
    ),
    'DOUBLE_ARTICLE': 'An article directly after an article that was left out is kept as an ordinary word.',
    'NO_REPEAT': (
        'A word that has already been kept is left out when it comes again. Words are compared uncut, after '
        'any removal of hyphens.'
    ),
    'HEADWORD': 'The first kept word is not cut.',
    'DISTINGUISH': (
        'A word is not cut to a form that was first written for a different word, whether that word was cut '
        'or whole. It keeps one more character at a time until this is no longer so or it is whole.'
    ),
}
CHOICES = {
    'UPPER': 'On: The term is put in upper case. Off: The term is put in lower case.',
    'CLOSE_HYPHENS': (
        "On: A word's hyphens are removed right after it is tested for being an article, before it is "
        'compared or cut. A word with nothing left is left out. Off: The hyphens in a kept word stay and '
        'count as characters.'
    ),
    'MARK_CUT': (
        'On: A word that lost characters by cutting is followed by a full stop, which is ignored when words '
        'are compared. Off: A word that lost characters by cutting gets no mark.'
    ),
    'SPARE_ONE': (
        'On: A word is too long only if it has at least 2 characters more than `width`. Off: A word is too '
        'long if it has more than `width` characters.'
    ),
}

def build_filing_form(term: str, articles: list[str], width: int) -> str:
    small = {article.lower() for article in articles}
    words = term.upper().split() if UPPER else term.lower().split()
    if SPLIT_HYPHENS:
        words = [part for word in words for part in (word.replace("-", " ").split() if word.partition("-")[0].lower() in small else [word])]
    written = []
    if DOUBLE_ARTICLE:
        dropped = False
    if NO_REPEAT:
        seen = set()
    if DISTINGUISH:
        forms = {}
    for word in words:
        skip = word.lower() in small
        if DOUBLE_ARTICLE:
            skip = dropped = skip and not dropped
        if CLOSE_HYPHENS:
            word = word.replace("-", "")
        if skip or not word:
            continue
        if NO_REPEAT:
            if word in seen:
                continue
            seen.add(word)
        size = width
        if SPARE_ONE:
            if len(word) == width + 1:
                size += 1
        if HEADWORD:
            if not written:
                size = len(word)
        if DISTINGUISH:
            while size < len(word) and forms.get(word[:size], word) != word:
                size += 1
            forms.setdefault(word[:size], word)
        if MARK_CUT:
            written.append(word[:size] + "." if size < len(word) else word)
        else:
            written.append(word[:size])
    form = " ".join(written)
    if INVERT:
        if written and words[0].lower() in small:
            form += ", " + words[0]
    return form


# The generator of its calls.
INPUTS = (
    '`term` is a non-empty text of words with single spaces between them, made of letters in any case and '
    'inner hyphens; `articles` is a possibly empty list of distinct words of letters in any case; `width` '
    'is a whole number of at least 1.'
)


def draw(rng, size, nouns, articles, odd, links):
    words = []
    while len(words) < size:
        if words and rng.random() < 0.7:
            words.append(rng.choice(links))
        if rng.random() < 0.55:
            words.append(rng.choice(articles))
        if rng.random() < 0.6:
            words += rng.choice(odd if rng.random() < 0.45 else nouns).split()
        words.append(rng.choice(nouns))
    return " ".join(word.capitalize() if rng.random() < 0.2 else word for word in words)


def generate(rng, size):
    groups = ["market marker mark-up", "data database data-set", "index indent in-tray", "transfer transit tram"]
    nouns = " ".join(rng.sample(groups, 2)).split()
    term = draw(rng, size, nouns, ["the", "the", "a"], ["A-list", "A-level", "A grade"], ["of", "for", "in"])
    return dict(term=term, articles=rng.choice([["the", "a", "an"], ["the", "a"]]), width=rng.randint(3, 4))


def generate_wide(rng, size):
    groups = [
        "communication communicator community", "photograph photographer photo-album", "cooperation co-operation cost",
        "administration administrator admin", "contract contractor contraction", "station statistics state-of-the-art",
    ]
    nouns = " ".join(rng.sample(groups, rng.randint(1, 3))).split()
    used = rng.choice([["the", "a", "an"], ["the", "le", "la"], ["der", "die", "das", "eine"], ["el", "al", "the"]])
    odd = [f"{rng.choice(used)}-{rng.choice(nouns)}", rng.choice(used), "A-frame", "a-la-carte"]
    term = draw(rng, size, nouns, used, odd, ["of", "and", "with", "between", "under"])
    articles = used + rng.sample(["les", "unos", "einem", "het", "il"], rng.randint(0, 3))
    articles = [word.title() if rng.random() < 0.15 else word for word in articles] if rng.random() < 0.94 else []
    term = term.upper() if rng.random() < 0.1 else term
    return dict(term=term, articles=articles, width=rng.choice([1, 2, 3, 5, 5, 6, 7, 8, 9, 11]))
