# A model wrote this function with switches, from examples/subjects.txt:138.
SUMMARY = (
    "Matches a document's `headings` (level, title) with the `entries` (title, page) of an old table of "
    "contents. A heading's parent is the nearest earlier heading with a lower level number, listed or not. "
    "Its depth is 1 more than its parent's, or 1 without a parent. A heading is normally listed unless it is "
    'too deep, judged by `max_depth`. Each listed heading in turn normally takes one unused entry with its '
    "title, if there is one. Returns (depth as shown, the heading's own title, page) for each listed "
    'heading, in order. The page is that of the entry taken, and normally 0 without one.'
)
RULES = {
    'ECHO': (
        'A heading with exactly the title of its parent is not listed and takes no entry. Case always '
        'matters for this. The heading still counts as a parent and as a child.'
    ),
    'PREFIX': (
        "If no unused entry has a heading's title, the heading may take an unused entry whose title begins "
        "with the heading's title."
    ),
    'FORWARD': (
        'A heading cannot take an entry whose page is below that of the entry taken most recently. This is '
        'checked after the entries with a fitting title are found, and no other titles are tried if it '
        'leaves none.'
    ),
    'INHERIT': 'A heading that takes no entry shows the page shown for its parent, if the parent is listed.',
    'PROMOTE': (
        "If a listed heading's parent is listed but took no entry, the heading is shown with the depth shown "
        'for that parent, whatever page the parent shows. The test against `max_depth` and the depths of '
        'other headings still use the true depth.'
    ),
    'RESCUE': (
        'A heading that would be too deep by just 1 does not count as too deep if it is the first child of '
        'its parent.'
    ),
}
CHOICES = {
    'INCLUSIVE': (
        'On: A depth above `max_depth` is too deep. Off: A depth of `max_depth` or more is too deep.'
    ),
    'LOWEST_PAGE': (
        'On: Of several entries that a heading may take, it takes the one with the lowest page, the first in '
        '`entries` on a tie. Off: Of several entries that a heading may take, it takes the first in '
        '`entries`.'
    ),
    'IGNORE_CASE': (
        'On: Case is ignored when headings are compared with entries. Off: Case matters when headings are '
        'compared with entries.'
    ),
    'FROM_ZERO': (
        'On: In the finished result every depth is shown 1 lower, so that the top is 0. Off: In the finished '
        'result depths are shown counted from 1, so that the top is 1.'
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
INPUTS = (
    '`headings` is a non-empty list of pairs of a level and a title, and `entries` is an unsorted list, '
    'possibly empty, of pairs of a title and a page, where titles are words of letters in any case with '
    'single spaces between them and may repeat, and levels, which may skip, pages and `max_depth` are whole '
    'numbers of at least 1.'
)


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


def generate_wide(rng, size):
    pool = ["Overview", "Install", "Installation", "Getting started", "FAQ", "Tests", "Results", "Index", "Methods"]
    titles = rng.sample(pool, rng.randint(3, 7))
    max_depth = rng.choice([1, 2, 3, 4, 4, 5, 6, 7])
    level, headings = rng.choice([1, 1, 1, 2, 3]), []
    for _ in range(size):
        title = rng.choice(titles)
        headings.append((level, title.upper() if rng.random() < 0.08 else title))
        level = max(1, min(max_depth + 3, level + rng.choice([-3, -1, 0, 1, 1, 1, 1, 2])))
    page, entries = rng.choice([1, 1, 12, 140]), []
    for _, title in headings:
        for _ in range(rng.choice([0, 0, 1, 1, 1, 1, 2])):
            entries.append((rng.choice([title] * 4 + [title.lower(), title.upper(), title + " in brief"]), page))
            page = max(1, page + rng.choice([-3, 0, 1, 2, 5, 11]))
    if rng.random() < 0.3:
        entries.append((rng.choice(["Preface", "Glossary"]), page))
    if rng.random() < 0.6:
        rng.shuffle(entries)
    return dict(headings=headings, entries=entries, max_depth=max_depth)
