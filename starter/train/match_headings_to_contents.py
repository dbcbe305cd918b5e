# A model wrote this function with switches, from examples/subjects.txt:138.
SUMMARY = (
    "Matches a document's headings (level, title), with levels from 1, with the entries (title, page) "
    "of an old table of contents. A heading's parent is the nearest earlier heading of a lower level, "
    "listed or not, and its depth is 1 more than its parent's, or 1 without one. Headings too deep, "
    'judged by max_depth, are not listed. Each listed heading in turn takes one unused entry with its '
    "title, if there is one. Returns (depth, the heading's own title, page or 0) for each listed "
    'heading.'
)
RULES = {
    'ECHO': (
        'A heading with exactly the title of its parent, always including case, is not listed and takes no '
        'entry, though it still acts as a parent and as a child.'
    ),
    'PREFIX': (
        'A heading for which no unused entry has its title considers the unused entries whose title begins '
        'with it.'
    ),
    'FORWARD': (
        'A heading cannot take an entry whose page is below that of the entry taken most recently; this is '
        'checked after the entries with a fitting title are found, and no other titles are tried if it '
        'leaves none.'
    ),
    'INHERIT': 'A heading that takes no entry shows the page shown for its parent, if that is listed.',
    'PROMOTE': (
        'A listed heading whose parent is listed but took no entry, even if it shows an inherited page, is '
        'shown with the depth shown for that parent; the depth limit and the depths of other headings still '
        'use the true depth.'
    ),
    'RESCUE': 'A heading just 1 too deep is listed after all if it is the first child of its parent.',
}
CHOICES = {
    'INCLUSIVE': 'On: A depth equal to max_depth is allowed. Off: Only a depth below max_depth is allowed.',
    'LOWEST_PAGE': (
        'On: Of the entries considered the one with the lowest page is taken, the first on a tie. Off: Of '
        'the entries considered the first listed is taken.'
    ),
    'IGNORE_CASE': (
        'On: Case is ignored when headings are compared with entries. Off: Case matters when headings are '
        'compared with entries.'
    ),
    'FROM_ZERO': (
        'On: In the finished result every depth is shown 1 lower, so that the top is 0. Off: In the '
        'finished result the top depth is 1.'
    ),
}

def match_headings_to_contents(headings: list[tuple[int, str]], entries: list[tuple[str, int]], max_depth: int) -> list[tuple[int, str, int]]:
    unused = sorted(entries, key=lambda entry: entry[1]) if LOWEST_PAGE else list(entries)
    deepest = max_depth if INCLUSIVE else max_depth - 1
    stack = []
    listed = {}
    if FORWARD:
        floor = 0
    if PROMOTE:
        unmatched = set()
    for index, (level, title) in enumerate(headings):
        while stack and headings[stack[-1]][0] >= level:
            stack.pop()
        if ECHO or INHERIT or PROMOTE or RESCUE:
            parent = stack[-1] if stack else None
        stack.append(index)
        depth = len(stack)
        allowed = deepest
        if RESCUE:
            if parent == index - 1:
                allowed += 1
        if depth > allowed:
            continue
        if ECHO:
            if parent is not None and headings[parent][1] == title:
                continue
        key = title.lower() if IGNORE_CASE else title
        options = [entry for entry in unused if (entry[0].lower() if IGNORE_CASE else entry[0]) == key]
        if PREFIX:
            options = options or [entry for entry in unused if (entry[0].lower() if IGNORE_CASE else entry[0]).startswith(key)]
        if FORWARD:
            options = [entry for entry in options if entry[1] >= floor]
        page = 0
        if options:
            unused.remove(options[0])
            page = options[0][1]
            if FORWARD:
                floor = page
        if INHERIT:
            if not options and parent in listed:
                page = listed[parent][2]
        if PROMOTE:
            if parent in unmatched:
                depth = listed[parent][0]
            if not options:
                unmatched.add(index)
        listed[index] = (depth, title, page)
    return [(depth - 1, title, page) for depth, title, page in listed.values()] if FROM_ZERO else list(listed.values())


# The generator of its calls.
def generate(rng, size):
    titles = rng.sample(["Intro", "Setup", "Use", "Notes", "API"], 4)
    level, headings = 1, []
    for _ in range(size):
        headings.append((level, rng.choice(titles)))
        level = max(1, min(5, level + rng.choice([-2, -1, 0, 0, 1, 1, 1, 2])))
    entries = []
    for i in sorted(rng.sample(range(size), min(7, size))):
        title = headings[i][1]
        entries.append((rng.choice([title, title, title, title.lower(), title + " tips"]), 2 * i + rng.randint(1, 6)))
    rng.shuffle(entries)
    return dict(headings=headings, entries=entries, max_depth=rng.choice([3, 3, 2]))
