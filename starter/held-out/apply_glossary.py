# A model wrote this function with switches, from examples/subjects.txt:65.
SUMMARY = (
    'Replaces the words of a sentence, split at whitespace, from a glossary of (term, translation) '
    'entries, each a single word. Terms match ignoring case, a word without an entry is kept, and each '
    'term is replaced only up to limit times. Returns the words joined by single spaces.'
)
RULES = {
    'KEEP_CAPITAL': 'The translation of a word that begins with a capital gets a capital first letter.',
    'PUNCTUATION': (
        'Full stops and commas at the end of a word are set aside for matching and put back at the very end '
        'of its replacement.'
    ),
    'ROTATE': (
        'A term with several entries uses them in turn, one per replacement made, in order of preference '
        'and starting over after the last; the turn is never reset by the limit.'
    ),
    'SHOW_SOURCE': (
        'The first replacement made for each term, in order of handling, is followed directly by the word '
        'as written, without any punctuation that was set aside, in round brackets.'
    ),
    'CHAIN': (
        "A translation that is itself a term, ignoring case, is translated once more by that term's most "
        'preferred entry, which does not count as a replacement of that term for any purpose.'
    ),
    'NO_ECHO': (
        'A word within its limit is kept, changing no count or turn, if its final translation, without '
        'brackets or punctuation, equals that of the most recent replacement of any term, ignoring case.'
    ),
}
CHOICES = {
    'FIRST_ENTRY': (
        "On: A term's entries are preferred from first to last. Off: A term's entries are preferred from "
        'last to first.'
    ),
    'FROM_LEFT': (
        'On: Words are handled from left to right. Off: Words are handled from right to left, keeping their '
        'places.'
    ),
    'RESET': (
        "On: A word kept because of the limit restarts its term's count towards the limit. Off: A term that "
        'has reached the limit is never replaced again.'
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
def generate(rng, size):
    groups = [[("car", "auto"), ("car", "Wagen"), ("auto", "PKW")], [("big", "gross"), ("big", "large"), ("large", "weit")],
              [("home", "house"), ("home", "Heim"), ("house", "Haus")], [("fast", "quick"), ("fast", "rasch"), ("quick", "flink")]]
    glossary = [entry for group in rng.sample(groups, 2) for entry in group]
    rng.shuffle(glossary)
    glossary = glossary[:rng.randint(4, 6)]
    pool = [term for term, _ in glossary] + ["the", "is"]
    words = [rng.choice(pool) for _ in range(size)]
    words = [(word.capitalize() if rng.random() < 0.25 else word) + rng.choice(["", "", "", "", "", ",", "."]) for word in words]
    return dict(sentence=" ".join(words), glossary=glossary, limit=rng.choice([1, 2, 2, 3]))
