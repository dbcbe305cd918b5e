# A model wrote this function with switches, from examples/subjects.txt:63.
SUMMARY = (
    'Builds the filing form of a glossary term word by word. The term is put in one letter case and '
    'split at whitespace; words that are in articles, ignoring case, are left out, and every other word '
    'is cut to width characters, width being at least 1. Returns the words joined by single spaces.'
)
RULES = {
    'SPLIT_HYPHENS': (
        'Before articles are left out, a word whose part before its first hyphen is an article is split at '
        'all its hyphens into separate words, empty parts being dropped.'
    ),
    'INVERT': (
        'If the first word, after any splitting, is an article and any word is kept, that article is added '
        "uncut at the end in the term's new case, after a comma and a space."
    ),
    'DOUBLE_ARTICLE': 'An article directly after an article that was left out is kept as an ordinary word.',
    'NO_REPEAT': (
        'A word that has already been kept, compared after any removal of hyphens but before cutting, is '
        'left out.'
    ),
    'HEADWORD': 'The first kept word is not cut.',
    'DISTINGUISH': (
        'A word whose cut form equals a form first written for a different word, cut or whole, gets one '
        'more character at a time, until that is no longer so or the word is whole.'
    ),
}
CHOICES = {
    'UPPER': 'On: The term is put in upper case. Off: The term is put in lower case.',
    'CLOSE_HYPHENS': (
        "On: After the test for articles and before all later steps, a word's hyphens are removed, and it "
        'is left out if nothing remains. Off: Hyphens stay and count as characters.'
    ),
    'MARK_CUT': (
        'On: A word that lost characters by cutting is followed by a full stop, which is no part of its '
        'form. Off: Cut words are not marked.'
    ),
    'SPARE_ONE': (
        'On: Only words at least 2 characters longer than width are cut. Off: All words longer than width '
        'are cut.'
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
def generate(rng, size):
    groups = [["market", "marker", "mark-up"], ["data", "database", "data-set"], ["index", "indent", "in-line"], ["transfer", "transit", "tram"]]
    pool = [word for group in rng.sample(groups, 2) for word in group] + ["a-list", "the-end"]
    words = [rng.choice(["the", "a", "an"]) if rng.random() < (0.3 if i else 0.5) else rng.choice(pool) for i in range(size)]
    words = [word.capitalize() if rng.random() < 0.2 else word for word in words]
    return dict(term=" ".join(words), articles=rng.choice([["the", "a", "an"], ["the", "a"]]), width=rng.randint(3, 4))
