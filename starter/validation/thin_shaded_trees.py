# A model wrote this function with switches, from examples/subjects.txt:189.
SUMMARY = (
    'Thins a row of `trees` (name, girth, name of the tree that shades it). Each tree gets one turn, if it '
    'is still standing by then. A turn builds a chain that starts with that tree and follows the shade '
    'links for at most `reach` steps. The chain stops before an unknown name, before a tree that is already '
    'on it, and normally before a felled tree. If the chain holds at least two trees, normally its thinnest '
    'is felled. Returns (tree whose turn it was, felled tree) for each felling.'
)
RULES = {
    'THROUGH_STUMPS': (
        'A felled tree does not stop a chain. The chain passes through it, using one step, but the felled '
        "tree does not count as one of the chain's trees."
    ),
    'WINDBREAK': (
        'A tree next to a felled one in the original row cannot be felled, but still counts on chains. The '
        'thinnest tree of the chain that can be felled is taken, if there is one.'
    ),
    'GROWTH': 'After a felling, every other standing tree of the chain gains 1 girth.',
    'KEEP_BEST': (
        'After a felling, and before any girth changes, the thickest remaining tree of that chain is '
        "protected for good; on a tie it is the one nearest the chain's start. A protected tree still "
        'counts on chains but is never felled. The thinnest tree of a chain that can be felled is taken, if '
        'there is one.'
    ),
    'STOP_AT_THINNER': (
        'A chain ends at the first standing tree that is thinner than the tree whose turn it is, that one '
        'included.'
    ),
    'EFFORT': (
        'In the turn directly after a turn with a felling, the limit on steps is `reach` less 1, but at '
        'least 1. Felled trees have no turn.'
    ),
}
CHOICES = {
    'NEAR_TIES': (
        "On: Of equally thin trees that could be felled, the one nearest the chain's start is taken. Off: "
        'Of equally thin trees that could be felled, the one furthest along the chain is taken.'
    ),
    'FROM_START': (
        'On: Turns go from the first tree to the last. Off: Turns go from the last tree to the first.'
    ),
    'ROW_DEFAULT': (
        'On: A tree whose shade link is an empty text is shaded by the next tree in the original row, if '
        'any. Off: A tree whose shade link is an empty text is shaded by no tree.'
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
INPUTS = (
    '`trees` is a non-empty list of (unique name made of lower-case letters and digits, whole number of at '
    'least 1, text), where the text is empty, the name of another entry, possibly forming a cycle, or a '
    'name that is not in the list, and `reach` is a whole number of at least 1.'
)


def generate(rng, size):
    names = "oak ash elm fir yew pine lime pear plum fig box bay beech birch alder larch holly hazel maple rowan"
    names = rng.sample(names.split()[:max(8, size)], size)
    trees = []
    for i, name in enumerate(names):
        near = [other for other in names[max(0, i - 3):i + 4] if other != name]
        trees.append((name, rng.randint(2, 5), rng.choice(near) if near and rng.random() < 0.85 else ""))
    return dict(trees=trees, reach=rng.randint(2, 3))


def generate_wide(rng, size):
    kinds = ["cedar", "spruce", "willow", "poplar", "chestnut", "aspen", "walnut", "sycamore", "hornbeam"]
    kinds = rng.sample(kinds, 3)
    first = rng.randint(1, 80)
    names = [rng.choice(kinds) + str(first + i) for i in range(size + 1)]
    low, side = rng.choice([1, 1, 6, 20, 45, 120]), rng.choice([1, -1])
    girths = [low + step for step in [0, 1, 1, 2, 3, rng.randint(2, 4 + low), rng.randint(2, 4 + low)]]
    trees = []
    for i, name in enumerate(names):
        other = i + side * rng.choice([1, 1, 1, 1, 1, 1, 2, 2, 3, -1, -4])
        shade = names[other] if 0 <= other < len(names) else names[i - 1]
        trees.append((name, rng.choice(girths), rng.choice([shade] * 22 + ["", "", "", "barn"])))
    return dict(trees=trees, reach=rng.randint(1, min(9, 4 + size // 4)))
