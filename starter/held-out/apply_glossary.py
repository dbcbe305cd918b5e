# A model wrote this function with switches, from examples/subjects.txt:65.
SUMMARY = (
    'Translates the words of `sentence`, split at whitespace, with a `glossary` of (term, translation) '
    'entries. Words match terms ignoring case, and a word without an entry is kept. A matching word is '
    "normally replaced by the translation in its term's most preferred entry. Each term counts its "
    "replacements, and a word is kept if its term's count has reached `limit`. Returns the words in their "
    'original order, joined by single spaces.'
)
RULES = {
    'KEEP_CAPITAL': (
        'The translation of a word that begins with a capital gets a capital first letter, after any '
        'other change of case.'
    ),
    'PUNCTUATION': (
        'Full stops and commas at the end of a word are set aside for matching and put back at the very end '
        'of its replacement.'
    ),
    'ROTATE': (
        'A term with several entries uses them in turn, one per replacement made, in order of preference '
        'and starting over after the last. Reaching `limit` never resets the turn.'
    ),
    'SHOW_SOURCE': (
        'The first replacement made for each term, in order of handling, has the original word in round '
        'brackets directly after the translation. The word is spelt as in `sentence`, without any full '
        'stops and commas at its end.'
    ),
    'CHAIN': (
        "A translation that is itself a term, ignoring case, is translated once more by that term's most "
        'preferred entry. This does not count as a replacement of that term for any purpose.'
    ),
    'NO_ECHO': (
        'A word that would be replaced is kept if its final translation equals that of the most recent '
        'replacement of any term. The two are compared ignoring case and without anything that other '
        "rules append. A word kept in this way does not count as a replacement, and leaves its term's "
        'count as it is.'
    ),
}
CHOICES = {
    'FIRST_ENTRY': (
        "On: A term's entries are preferred in glossary order, from first to last. Off: A term's entries "
        'are preferred in reverse glossary order, from last to first.'
    ),
    'FROM_LEFT': (
        'On: Words are handled from left to right. Off: Words are handled from right to left, keeping their '
        'places.'
    ),
    'RESET': (
        "On: A word that is kept because its term has reached `limit` sets that term's count back to 0. "
        'Off: A term that has reached `limit` is never replaced again.'
    ),
    'LOWER': (
        'On: Translations are put in lower case when the glossary is read. Off: Translations keep the '
        "glossary's spelling."
    ),
}

def apply_glossary(sentence: str, glossary: list[tuple[str, str]], limit: int) -> str:
    entries = {}
    for term, translation in (glossary if FIRST_ENTRY else reversed(glossary)):
        entries.setdefault(term.lower(), []).append(translation.lower() if LOWER else translation)
    words = sentence.split()
    counts = {}
    if ROTATE:
        turns = {}
    if SHOW_SOURCE:
        shown = set()
    if NO_ECHO:
        latest = None
    for i in (range(len(words)) if FROM_LEFT else reversed(range(len(words)))):
        word = words[i].rstrip(".,") if PUNCTUATION else words[i]
        term = word.lower()
        if term not in entries:
            continue
        if counts.get(term, 0) >= limit:
            if RESET:
                counts[term] = 0
            continue
        text = entries[term][turns.get(term, 0) % len(entries[term])] if ROTATE else entries[term][0]
        if CHAIN:
            text = entries.get(text.lower(), [text])[0]
        if NO_ECHO:
            if text.lower() == latest:
                continue
            latest = text.lower()
        counts[term] = counts.get(term, 0) + 1
        if ROTATE:
            turns[term] = turns.get(term, 0) + 1
        if KEEP_CAPITAL:
            if word[:1].isupper():
                text = text[:1].upper() + text[1:]
        if SHOW_SOURCE:
            if term not in shown:
                shown.add(term)
                text += f"({word})"
        if PUNCTUATION:
            text += words[i][len(word):]
        words[i] = text
    return " ".join(words)


# The generator of its calls.
INPUTS = (
    '`sentence` is a non-empty text of words in any case, separated by one or more spaces, some ending in '
    'punctuation; `glossary` is a possibly empty list of pairs of single words, made of ASCII letters in '
    'any case, in which words may repeat; and `limit` is a whole number of at least 0.'
)


def write_words(rng, size, nouns, adjectives, endings):
    forms = ["{0} {2}", "{0} {2}", "{0}, {1} {2}", "the {0} {2}", "my {2} is {0}", "{2} after {2}"]
    text = ""
    while len(text.split()) < size:
        phrase = rng.choice(forms).format(rng.choice(adjectives), rng.choice(adjectives), rng.choice(nouns))
        text += (phrase.capitalize() if text[-2:-1] in ".!?" else phrase) + rng.choice(endings) + " "
    return text.split()[:size]


def generate(rng, size):
    noun = rng.choice([[("car", "auto"), ("car", "Wagen"), ("auto", "PKW")],
                       [("home", "house"), ("home", "Heim"), ("house", "Haus")]])
    adjective = rng.choice([[("big", "gross"), ("big", "large"), ("large", "weit")],
                            [("fast", "quick"), ("fast", "rasch"), ("quick", "flink")]])
    glossary = rng.sample(noun + adjective, rng.randint(4, 6))
    words = write_words(rng, size, [term for term, _ in noun], [term for term, _ in adjective], [",", ".", " and"])
    return dict(sentence=" ".join(words), glossary=glossary, limit=rng.choice([1, 2, 2, 3]))


def generate_wide(rng, size):
    nouns = ["dog hound chien Hund", "road street rue Strasse", "shop store magasin Laden", "garden yard jardin Garten"]
    adjectives = ["small little petit klein", "beautiful pretty joli bello", "quiet calm calme ruhig",
                  "new fresh neuf neu"]
    count = rng.choice([1, 1, 1, 2])
    groups = [text.split() for text in rng.sample(nouns, count) + rng.sample(adjectives, count)]
    glossary = []
    for first, second, french, other in groups:
        glossary += [(first, second), (first, french), (second, other), (first.title(), other), (second, first)]
    glossary = rng.sample(glossary, max(0, len(glossary) - rng.choice([0, 0, 1, 2, 3, 4, 5, 6, 10])))
    terms = [group[:1] * 4 + group[1:2] for group in groups]
    endings = [",", ",", ".", ".", " and", "!", "?", "..."]
    words = write_words(rng, size, sum(terms[:count], []), sum(terms[count:], []), endings)
    words = [rng.choice([word] * 20 + [word.upper(), word + " "]) for word in words]
    limit = rng.randint(0 if rng.random() < 0.2 else 1, 2 + size // 4)
    return dict(sentence=" ".join(words).strip(), glossary=glossary, limit=limit)
