# A model wrote this function with switches, from examples/subjects.txt:3.
SUMMARY = (
    'Hands out the `returned` books, given as titles in order of return, from a shelf to readers. `wishes` '
    "gives each reader's wish list, where a repeated title is a separate wish. A wish is open until it is "
    'struck. The readers stand in a line and take turns from the front. Normally a reader takes one copy of '
    'a title on the shelf for which they have an open wish, strikes their first open wish for it and goes to '
    'the back. A reader who on their turn finds nothing, or already has `limit` books, leaves the line. '
    "Returns the loans (reader, title), followed by ('', title) for each copy left on the shelf, in order of "
    'return.'
)
RULES = {
    'ONE_COPY': (
        'A reader never takes a title that they already have. For that reader the title counts as not on the '
        'shelf, and their wishes for it stay open.'
    ),
    'LEAVE_LAST': (
        "A reader passes over a title's last copy if it is the first open wish of another reader still in "
        'the line, even one who cannot take it. This does not apply if it leaves nothing to take, and it '
        'comes before any other preference.'
    ),
    'VARY': (
        'A reader passes over the title of the latest loan, whoever got it, unless that leaves nothing to '
        'take. This comes after any other rule has passed over titles.'
    ),
    'CONSOLE': (
        'The first time a reader takes a wished title other than that of their first open wish, they go to '
        'the front of the line, not to the back. It does not matter whether their first open wish is on the '
        'shelf.'
    ),
    'BROWSE': (
        'A reader who finds nothing and has no book yet takes the first title on the shelf, in order of '
        'return, for which nobody else in the line has an open wish, if there is one. The reader leaves the '
        'line either way.'
    ),
    'GIVE_UP': (
        'A reader who takes a wished title strikes all their open wishes up to and including the first open '
        'wish for that title.'
    ),
}
CHOICES = {
    'WISH_ORDER': (
        'On: Of several wished titles that a reader may take, they take the one whose open wish is earliest '
        'on their list. Off: Of several wished titles that a reader may take, they take the one with the '
        'earliest returned copy still on the shelf.'
    ),
    'SHORT_FIRST': (
        'On: The line starts out sorted by rising length of wish list, in the order of `wishes` on ties. '
        'Off: The line starts out in the order of `wishes`.'
    ),
    'OLDEST_COPY': (
        'On: When a title with several copies on the shelf is taken, the earliest returned copy goes. Off: '
        'When a title with several copies on the shelf is taken, the latest returned copy goes.'
    ),
    'BY_READER': (
        'On: The loans are listed alphabetically by reader, in the order made on ties. Off: The loans are '
        'listed in the order made.'
    ),
}

def hand_out_returns(returned: list[str], wishes: dict[str, list[str]], limit: int) -> list[tuple[str, str]]:
    shelf = list(returned)
    line = [(reader, list(titles)) for reader, titles in wishes.items()]
    if SHORT_FIRST:
        line.sort(key=lambda entry: len(entry[1]))
    loans = []
    if CONSOLE:
        consoled = set()
    while line:
        reader, wanted = line.pop(0)
        held = [title for who, title in loans if who == reader]
        if len(held) >= limit:
            continue
        options = [title for title in wanted if title in shelf]
        if ONE_COPY:
            options = [title for title in options if title not in held]
        if BROWSE:
            if not options and not held:
                options = [title for title in shelf if all(title not in others for _, others in line)][:1]
        if not options:
            continue
        if LEAVE_LAST:
            options = [title for title in options if shelf.count(title) > 1 or all(others[:1] != [title] for _, others in line)] or options
        if VARY:
            if loans:
                options = [title for title in options if title != loans[-1][1]] or options
        title = options[0] if WISH_ORDER else min(options, key=shelf.index)
        del shelf[shelf.index(title) if OLDEST_COPY else len(shelf) - 1 - shelf[::-1].index(title)]
        loans.append((reader, title))
        if BROWSE:
            if title not in wanted:
                continue
        place = len(line)
        if CONSOLE:
            if title != wanted[0] and reader not in consoled:
                consoled.add(reader)
                place = 0
        if GIVE_UP:
            del wanted[:wanted.index(title)]
        wanted.remove(title)
        line.insert(place, (reader, wanted))
    if BY_READER:
        loans.sort(key=lambda loan: loan[0])
    return loans + [("", title) for title in shelf]


# The generator of its calls.
INPUTS = (
    '`returned` is a non-empty list of titles, which are capitalized words with single spaces between them '
    'and may repeat; `wishes` is a non-empty dict from lower-case names to lists of titles, which may be '
    'empty, repeat a title or name one that was not returned; and `limit` is a whole number of at least 1.'
)


def generate(rng, size):
    titles = rng.sample(["Emma", "Dune", "Kim", "Ulysses", "Heidi", "Momo", "Rebecca"], 4 if size < 8 else 6)
    wishes = {}
    for reader in rng.sample(["ann", "bob", "cy", "di", "eve"], rng.randint(3, 4)):
        wishes[reader] = [rng.choice(titles[1:]) for _ in range(rng.choice([1, 2, 3, 3, 4]))]
        if rng.random() < 0.15:
            wishes[reader] = ["Ivanhoe"]
    return dict(returned=[rng.choice(titles) for _ in range(size)], wishes=wishes, limit=rng.choice([2, 2, 3]))


def generate_wide(rng, size):
    books = ["Beloved", "Matilda", "Moby Dick", "Dracula", "Jane Eyre", "Middlemarch", "Holes", "The Hobbit", "Carrie"]
    titles = rng.sample(books, min(9, rng.randint(3, 5) + size // 6))
    readers = ["maria", "tom", "yusuf", "li", "christopher", "noor", "pavel", "zoe", "greta"]
    limit = rng.choice([1, 1, 2, 3, 4, 4, 5, 6, 7])
    wishes = {}
    for reader in rng.sample(readers, rng.randint(1, 7 if limit < 4 else 5)):
        length = rng.choice([0, 1, 2, limit, limit + 1, limit + 2, limit + 3])
        wishes[reader] = rng.choices(titles[1:] * 3 + ["Persuasion"], k=length)
    return dict(returned=rng.choices(titles, k=size), wishes=wishes, limit=limit)
