# A model wrote this function with switches, from examples/subjects.txt:189.
SUMMARY = (
    'Thins a row of trees (name, girth, name of the tree that shades it), whose names are distinct. For '
    'each tree still standing, in turn, the shade links are followed through standing trees for at most '
    'reach steps, stopping at an unknown or felled name or before a tree already on the chain. If the '
    'chain, with the tree itself, holds at least two trees, its thinnest is felled. Returns (tree whose '
    'turn it was, felled tree) for each felling.'
)
RULES = {
    'THROUGH_STUMPS': (
        'Felled trees do not stop a chain: it passes through them, using a step for each, but they are not '
        'counted as on it.'
    ),
    'WINDBREAK': (
        'A tree next to a felled one in the original row cannot be felled but still counts on chains, and '
        'the thinnest of the others is taken, if any.'
    ),
    'GROWTH': 'After a felling, every other standing tree of the chain gains 1 girth.',
    'KEEP_BEST': (
        'After a felling and before any growth, the thickest remaining tree of that chain, the nearest to '
        'its start on a tie, can never be felled again; it still counts on chains, and the thinnest of the '
        'others is taken, if any.'
    ),
    'STOP_AT_THINNER': (
        'A chain ends at the first standing tree that is thinner than the tree whose turn it is, that one '
        'included.'
    ),
    'EFFORT': (
        'The reach is 1 lower, but at least 1, in the turn directly after a turn with a felling; felled '
        'trees have no turn.'
    ),
}
CHOICES = {
    'NEAR_TIES': (
        "On: Of equally thin trees the one nearest the chain's start is felled. Off: Of equally thin trees "
        'the one furthest along the chain is felled.'
    ),
    'FROM_START': (
        'On: Turns go from the first tree to the last. Off: Turns go from the last tree to the first.'
    ),
    'ROW_DEFAULT': (
        'On: A tree whose link is an empty text is shaded by the next tree in the row, if any. Off: A tree '
        'whose link is an empty text is shaded by none.'
    ),
    'ROW_ORDER': (
        "On: The result is sorted by the felled tree's place in the row. Off: The result is in order of "
        'felling.'
    ),
}

def thin_shaded_trees(trees: list[tuple[str, int, str]], reach: int) -> list[tuple[str, str]]:
    row = [name for name, _, _ in trees]
    girth = {name: size for name, size, _ in trees}
    links = {name: shade for name, _, shade in trees}
    if ROW_DEFAULT:
        for name, following in zip(row, row[1:]):
            links[name] = links[name] or following
    fellings = []
    if KEEP_BEST:
        protected = set()
    if EFFORT:
        tired = False
    for name in (row if FROM_START else reversed(row)):
        if name not in girth:
            continue
        steps = reach
        if EFFORT:
            if tired:
                steps = max(1, steps - 1)
        chain = [name]
        while len(chain) <= steps:
            shade = links[chain[-1]]
            if shade in chain or shade not in (links if THROUGH_STUMPS else girth):
                break
            chain.append(shade)
            if STOP_AT_THINNER:
                if shade in girth and girth[shade] < girth[name]:
                    break
        if THROUGH_STUMPS:
            chain = [tree for tree in chain if tree in girth]
        options = chain if len(chain) >= 2 else []
        if WINDBREAK:
            options = [tree for tree in options if all(abs(row.index(tree) - row.index(felled)) != 1 for _, felled in fellings)]
        if KEEP_BEST:
            options = [tree for tree in options if tree not in protected]
        if EFFORT:
            tired = bool(options)
        if options:
            victim = min(options if NEAR_TIES else reversed(options), key=girth.get)
            del girth[victim]
            fellings.append((name, victim))
            if KEEP_BEST:
                protected.add(max((tree for tree in chain if tree != victim), key=girth.get))
            if GROWTH:
                for tree in chain:
                    if tree != victim:
                        girth[tree] += 1
    if ROW_ORDER:
        fellings.sort(key=lambda felling: row.index(felling[1]))
    return fellings


# The generator of its calls.
def generate(rng, size):
    names = list("ABCDEFGHIJKLMNOPQRST"[:size])
    trees = []
    for i, name in enumerate(names):
        near = [other for other in names[max(0, i - 3):i + 4] if other != name]
        trees.append((name, rng.randint(2, 5), rng.choice(near) if near and rng.random() < 0.85 else ""))
    return dict(trees=trees, reach=rng.randint(2, 3))
