# A model wrote this function with switches, from examples/subjects.txt:166.
SUMMARY = (
    'Names the columns of a flattened record, given the dotted path of each field in order. A name is '
    "made of at most depth of the path's non-empty parts, depth being at least 1, joined by '_'. A name "
    "already given gets '_' and the lowest free number appended. Paths without parts are skipped. "
    'Returns the names.'
)
RULES = {
    'DROP_INDEXES': (
        'Before all other changes, parts made only of digits are removed, unless none would be left.'
    ),
    'NO_STUTTER': 'Before the parts are limited to depth, a part equal to the part before it is removed.',
    'DEEPEN': (
        'If the name is already given, it is made again once, by the same rules but with depth 1 higher; a '
        'number is appended to that only if it is given too.'
    ),
    'SHORT_PARENTS': (
        "A part other than the name's last is written as its first character if it is among the parts, in "
        'full and in any position, that any earlier name was finally made of.'
    ),
    'SAME_PATH': (
        'A path with exactly the same non-empty parts as an earlier one, after any change of case but '
        'before any part is removed, is skipped.'
    ),
    'RUNNING_NUMBER': (
        'The search for a free number starts after the number most recently appended to any name.'
    ),
}
CHOICES = {
    'KEEP_ROOT': (
        'On: A path that is too long keeps its last part and as many of its first parts as depth allows. '
        'Off: A path that is too long keeps its last parts.'
    ),
    'FROM_TWO': 'On: Numbers start at 2. Off: Numbers start at 1.',
    'LOWER': 'On: Paths are put in lower case at the very start. Off: Paths keep their letter case.',
    'SHALLOW_FIRST': (
        'On: Paths are handled and returned from fewest dots to most, in input order on ties. Off: Paths '
        'are handled and returned in input order.'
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
