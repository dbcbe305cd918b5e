# A model wrote this function with switches, from examples/subjects.txt:61.
SUMMARY = (
    "Gives citation keys to `works` (authors, year), one by one, and skips works without authors. A key's "
    'stem is a name part followed by the year. The name part is normally the first `width` letters of the '
    "first author's name, put in one letter case. Each finished stem has a running number, which is 1 at "
    "its first use and normally rises by 1 with each further use. At a stem's first use the key is the "
    'stem alone, and later a suffix with the running number is added. Returns the keys in the order '
    'handled.'
)
RULES = {
    'DUPLICATE': (
        "A work with the same year and the same authors as one handled earlier just repeats that work's key "
        'and has no other effect. The authors must be in the same order, after any sorting.'
    ),
    'PAIR': (
        "For a work with exactly 2 authors, the second author's first letter is added at the end of the name "
        'part.'
    ),
    'ET_AL': "For a work with more than 2 authors, '+' is added at the end of the name part.",
    'LENGTHEN': (
        'The first `width` letters of a name, as written, belong to the earliest handled first author who has '
        'them, in any year. For a different first author with those letters, 1 more letter of the name is '
        'taken.'
    ),
    'COAUTHOR': (
        "One more letter of the first author's name is taken if that author stood in any place but the first, "
        'after any sorting, in a work handled earlier. This comes on top of any other extra letter.'
    ),
    'SKIP_AHEAD': (
        "A stem's running number rises by 2 instead of 1 if the stem has been used before, but not for the "
        'most recent work that got a new key.'
    ),
}
CHOICES = {
    'UPPER': (
        'On: The whole name part is written in upper case. Off: The whole name part is written in lower case.'
    ),
    'BY_YEAR': (
        'On: Works are handled by rising year, in input order on ties. Off: Works are handled in input order.'
    ),
    'SORT_AUTHORS': (
        "On: Each work's authors are sorted alphabetically before anything else. Off: Each work's authors "
        'stay in the given order.'
    ),
    'DASH': "On: The suffix is '-' and the running number. Off: The suffix is '.' and the running number.",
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
INPUTS = (
    '`works` is a non-empty list of pairs, which may repeat, of a possibly empty list of distinct '
    'surnames and a four-digit year, where a surname is a capital letter followed by lower-case letters; '
    '`width` is a whole number of at least 1.'
)


def generate(rng, size):
    names = rng.choice([["Marsh", "Martin", "Olsen", "Baker"], ["Schulz", "Schmidt", "Adams", "Young"]])
    years = rng.sample(range(2018, 2024), 2)
    works = []
    for _ in range(size):
        authors = rng.sample(names, rng.choice([1, 1, 1, 2, 3, 3]))
        works.append((list(rng.choice(works)[0]) if works and rng.random() < 0.3 else authors, rng.choice(years)))
    return dict(works=works, width=rng.randint(2, 3))


def generate_wide(rng, size):
    families = [
        ["Anderson", "Andersen", "Andrews"], ["Li", "Lin", "Lindqvist"], ["Williams", "Williamson", "Wilson"],
        ["Fernandez", "Fernandes", "Ferrari"], ["Nakamura", "Nakagawa", "Ng"], ["Petrov", "Petrova", "Peters"],
    ]
    names = [name for family in rng.sample(families, rng.randint(2, 3)) for name in family]
    years = rng.sample(range(1950, 2031), rng.randint(1, 4))
    works = []
    for _ in range(size):
        authors = rng.sample(names, rng.choice([0, 1, 1, 1, 1, 1, 2, 2, 2, 3, 3, 4, 6]))
        works.append((list(rng.choice(works)[0]) if works and rng.random() < 0.3 else authors, rng.choice(years)))
    return dict(works=works, width=rng.choice([1, 2, 3, 4, 4, 5, 6, 7, 8]))
