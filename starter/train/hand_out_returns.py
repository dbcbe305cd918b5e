# A model wrote this function with switches, from examples/subjects.txt:3.
SUMMARY = (
    'Hands out returned books, given as titles, to readers, each with a wish list in wishes, where a '
    'repeated title is a separate wish. The readers stand in a line in the given order and take turns '
    'from the front: a reader takes one copy of a wished title that is on the shelf, strikes the first '
    'open wish for it and goes to the back. A reader who on their turn finds nothing or already has '
    "limit books leaves the line. Returns the loans (reader, title), followed by ('', title) for each "
    'copy left on the shelf, in order of return.'
)
RULES = {
    'ONE_COPY': 'A reader never takes a title that they already have; such wishes count as not on the shelf.',
    'LEAVE_LAST': (
        "A reader passes over a title's last copy if another reader still in the line, even one who cannot "
        'take it, has it as their first unstruck wish, unless that leaves nothing to take; this comes '
        'before any other preference.'
    ),
    'VARY': (
        'Just before picking, a reader passes over the title of the loan made directly before, unless that '
        'leaves nothing to take.'
    ),
    'CONSOLE': (
        'The first time a reader takes a wished title other than their first unstruck wish, available or '
        'not, they go to the front of the line instead of the back.'
    ),
    'BROWSE': (
        'A reader below the limit who finds nothing and has no book yet takes the first title on the shelf, '
        'in order of return, that nobody else in the line still wishes for, if any, and then leaves the '
        'line.'
    ),
    'GIVE_UP': (
        'A reader who takes a wished title also strikes all open wishes listed before the first open wish '
        'for it.'
    ),
}
CHOICES = {
    'WISH_ORDER': (
        'On: Of the titles in question a reader takes the one earliest on their wish list. Off: Of the '
        'titles in question a reader takes the one with the earliest returned copy still on the shelf.'
    ),
    'SHORT_FIRST': (
        'On: The line is first sorted by rising length of wish list, keeping the order on ties. Off: The '
        'line is not sorted at the start.'
    ),
    'OLDEST_COPY': (
        'On: Of several copies of a title the earliest returned leaves the shelf. Off: Of several copies of '
        'a title the latest returned leaves the shelf.'
    ),
    'BY_READER': (
        'On: The finished loans are sorted by reader, keeping their order on ties. Off: The finished loans '
        'stay in the order made.'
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
def generate(rng, size):
    titles = rng.sample(["Emma", "Dune", "Kim", "Ulysses", "Heidi", "Momo", "Rebecca"], 4 if size < 8 else 6)
    wishes = {}
    for reader in rng.sample(["ann", "bob", "cy", "di", "eve"], rng.randint(3, 4)):
        wishes[reader] = [rng.choice(titles[1:]) for _ in range(rng.choice([1, 2, 3, 3, 4]))]
        if rng.random() < 0.15:
            wishes[reader] = ["Ivanhoe"]
    return dict(returned=[rng.choice(titles) for _ in range(size)], wishes=wishes, limit=rng.choice([2, 2, 3]))
