# A model wrote this function with switches, from examples/subjects.txt:61.
SUMMARY = (
    "Gives citation keys to works (authors, year), one by one. A key's stem is a name part, the first "
    "width letters of the first author's name, followed by the year; works without authors are skipped. "
    'Each finished stem has a running number that starts at 1 and rises with each use, and a stem that '
    'has been given before gets a suffix with that number. Returns the keys in the order handled.'
)
RULES = {
    'DUPLICATE': (
        'A work with the same year and the same authors in the same order, after any sorting, as one '
        "handled earlier repeats that one's key and has no other effect."
    ),
    'PAIR': (
        "A work with exactly 2 authors has the second author's first letter added to the name part of its "
        'stem.'
    ),
    'ET_AL': 'A work with more than 2 authors has \'+\' added to the name part of its stem.',
    'LENGTHEN': (
        "If the first author's first width letters, as written, were first used by a different first "
        'author, in any year, 1 more letter of the name is taken.'
    ),
    'COAUTHOR': (
        'If the first author stood in any place but the first, after any sorting, in a work handled '
        'earlier, 1 more letter of the name is taken, on top of any other.'
    ),
    'SKIP_AHEAD': (
        "A stem's running number goes up by 2 instead of 1 when the stem has been given before but not to "
        'the most recent work that got a new key.'
    ),
}
CHOICES = {
    'UPPER': 'On: The name part is written in upper case. Off: The name part is written in lower case.',
    'BY_YEAR': (
        'On: Works are handled by rising year, in input order on ties. Off: Works are handled in input '
        'order.'
    ),
    'SORT_AUTHORS': (
        "On: Each work's authors are sorted alphabetically before anything else. Off: Each work's authors "
        'stay in the given order.'
    ),
    'DASH': (
        "On: The suffix is '-' and the number, the first use being number 1. Off: The suffix is '.' and the "
        'number, the first use being number 1.'
    ),
}

def citation_keys(works: list[tuple[list[str], int]], width: int) -> list[str]:
    keys = []
    counts = {}
    if DUPLICATE:
        known = {}
    if LENGTHEN:
        owners = {}
    if COAUTHOR:
        coauthors = set()
    if SKIP_AHEAD:
        previous = None
    for authors, year in (sorted(works, key=lambda work: work[1]) if BY_YEAR else works):
        if not authors:
            continue
        if SORT_AUTHORS:
            authors = sorted(authors)
        if DUPLICATE:
            if (tuple(authors), year) in known:
                keys.append(known[tuple(authors), year])
                continue
        length = width
        if LENGTHEN:
            if owners.setdefault(authors[0][:width], authors[0]) != authors[0]:
                length += 1
        if COAUTHOR:
            if authors[0] in coauthors:
                length += 1
            coauthors.update(authors[1:])
        name = authors[0][:length]
        if PAIR:
            if len(authors) == 2:
                name += authors[1][:1]
        if ET_AL:
            if len(authors) > 2:
                name += "+"
        stem = f"{name.upper() if UPPER else name.lower()}{year}"
        if SKIP_AHEAD:
            if stem in counts and stem != previous:
                counts[stem] += 1
            previous = stem
        counts[stem] = counts.get(stem, 0) + 1
        keys.append(stem if counts[stem] == 1 else f"{stem}-{counts[stem]}" if DASH else f"{stem}.{counts[stem]}")
        if DUPLICATE:
            known[tuple(authors), year] = keys[-1]
    return keys


# The generator of its calls.
def generate(rng, size):
    names = rng.choice([["Marsh", "Martin", "Olsen", "Baker"], ["Schulz", "Schmidt", "Adams", "Young"]])
    years = rng.sample(range(2018, 2024), 2)
    works = []
    for _ in range(size):
        authors = rng.sample(names, rng.choice([1, 1, 1, 2, 3, 3]))
        works.append((list(rng.choice(works)[0]) if works and rng.random() < 0.3 else authors, rng.choice(years)))
    return dict(works=works, width=rng.randint(2, 3))
