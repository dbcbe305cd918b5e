# A model wrote this function with switches, from examples/subjects.txt:166.
SUMMARY = (
    'Names the columns of a flattened record. `paths` holds the dotted path of each field, and the paths are '
    "handled one by one. A path's parts are the non-empty pieces between its dots, and a path without parts "
    "is skipped. A name is normally made of at most `depth` of the path's parts, in their order and joined by "
    "'_'. If the name has been given already, it normally gets '_' and the lowest number that makes it new. "
    'Returns the names in the order handled.'
)
RULES = {
    'DROP_INDEXES': (
        'Before any other part of a path is removed, its parts made only of digits are removed, unless no '
        'part would be left.'
    ),
    'NO_STUTTER': (
        "Just before a path's parts are limited to `depth`, each part equal to the part before it is removed."
    ),
    'DEEPEN': (
        "If a path's name has been given already, the name is made once more, in the same way but with "
        '`depth` 1 higher. The second name is used, and gets a number only if it has been given too.'
    ),
    'SHORT_PARENTS': (
        'A part of a name, other than its last, is shortened to its first character if any earlier name was '
        'finally made from an equal part. The earlier part may have stood in any position, and counts in full '
        'even if it was shortened.'
    ),
    'SAME_PATH': (
        'A path with exactly the same non-empty parts as an earlier one, after any change of case but before '
        'any part is removed, is skipped.'
    ),
    'RUNNING_NUMBER': (
        'Once a number has been appended to any name, the search for a free number starts after the number '
        'appended most recently.'
    ),
}
CHOICES = {
    'KEEP_ROOT': (
        'On: A path with more parts than `depth` keeps its last part and as many of its first parts as '
        '`depth` allows. Off: A path with more parts than `depth` keeps as many of its last parts as `depth` '
        'allows.'
    ),
    'FROM_TWO': (
        'On: The numbers appended to names start at 2. Off: The numbers appended to names start at 1.'
    ),
    'LOWER': 'On: Paths are put in lower case at the very start. Off: Paths keep their letter case.',
    'SHALLOW_FIRST': (
        'On: Paths are handled and returned from fewest dots to most, in input order on ties. Off: Paths are '
        'handled and returned in input order.'
    ),
}

def name_flat_columns(paths: list[str], depth: int) -> list[str]:
    names = []
    if SHORT_PARENTS:
        used = set()
    if SAME_PATH:
        seen = []
    start = 2 if FROM_TWO else 1
    for path in (sorted(paths, key=lambda path: path.count(".")) if SHALLOW_FIRST else paths):
        parts = [part for part in (path.lower() if LOWER else path).split(".") if part]
        if not parts:
            continue
        if SAME_PATH:
            if parts in seen:
                continue
            seen.append(parts)
        if DROP_INDEXES:
            parts = [part for part in parts if not part.isdigit()] or parts
        if NO_STUTTER:
            parts = [part for i, part in enumerate(parts) if i == 0 or part != parts[i - 1]]
        kept = parts[:-1][:depth - 1] + parts[-1:] if KEEP_ROOT else parts[-depth:]
        if SHORT_PARENTS:
            stem = "_".join([part[0] if part in used else part for part in kept[:-1]] + kept[-1:])
        else:
            stem = "_".join(kept)
        if DEEPEN:
            if stem in names:
                kept = parts[:-1][:depth] + parts[-1:] if KEEP_ROOT else parts[-depth - 1:]
                if SHORT_PARENTS:
                    stem = "_".join([part[0] if part in used else part for part in kept[:-1]] + kept[-1:])
                else:
                    stem = "_".join(kept)
        name, number = stem, start
        while name in names:
            name = f"{stem}_{number}"
            number += 1
        if RUNNING_NUMBER:
            start = number
        if SHORT_PARENTS:
            used.update(kept)
        names.append(name)
    return names


# The generator of its calls.
INPUTS = (
    '`paths` is a non-empty list of texts, possibly repeated, each made of words in any case and whole '
    'numbers joined by dots, where a part or the whole text may be empty, and `depth` is a whole number of at '
    'least 1.'
)


def generate(rng, size):
    roots = rng.sample(["user", "order", "shop", "item"], 2)
    leaves = rng.sample(["id", "name", "city", "zip"], 2)
    paths = []
    for _ in range(size):
        root = rng.choice(roots)
        middle = rng.choice([[], [], ["home"], ["work"], ["0"], ["1"], [root], ["home", "0"]])
        path = ".".join([root] + middle + [rng.choice(leaves)])
        if paths and rng.random() < 0.15:
            path = rng.choice(paths)
        paths.append(path.capitalize() if rng.random() < 0.1 else path)
    return dict(paths=paths, depth=rng.choice([1, 2, 2, 2, 2, 3]))


def generate_wide(rng, size):
    roots = rng.sample("customer invoice account data payment event device employee".split(), rng.randint(1, 3))
    inner = rng.sample("billing address lines meta contact shipping geo history".split(), 3)
    leaves = rng.sample("total email status createdAt lat phone code SKU".split(), rng.randint(1, 3))
    depth = rng.choice([1, 2, 3, 4, 4, 5, 6])
    paths = []
    for _ in range(size):
        parts = [rng.choice(roots)]
        for _ in range(rng.randint(max(0, depth - 2), depth)):
            parts.append(rng.choice(inner * 2 + [parts[-1], rng.choice(["0", "2", "7", "12", "104"])]))
        path = ".".join(parts + [rng.choice(leaves)])
        if paths and rng.random() < 0.3:
            path = rng.choice(paths)
        odd = ["", "." + path, path.replace(".", "..", 1), parts[0], str(rng.randint(0, 20)), path.upper()]
        paths.append(rng.choice([path] * 36 + [path.title()] * 3 + odd))
    return dict(paths=paths, depth=depth)
