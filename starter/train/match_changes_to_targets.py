# A model wrote this function with switches, from examples/subjects.txt:159.
SUMMARY = (
    'Matches changed file paths with build targets, which map names to the folders they watch; folders '
    "are non-empty and written without a trailing '/'. A target watches a path if the path starts with "
    "one of its folders followed by '/', and its depth for that path is the number of parts of the "
    'deepest such folder. Each path in turn is given to one watching target that holds fewer than limit '
    "paths. Returns (path, target or '') for each path in the order handled."
)
RULES = {
    'ONCE': 'A path that has already been given to a target is skipped and left out of the result.',
    'FALLBACK': (
        'A path that no target can take goes to the target that took the most recent path given, whether or '
        'not it watches the path, if fewer than limit of its paths count towards its limit.'
    ),
    'DIRTY': (
        'Of the targets that can take a path, only those that already hold one are considered, if there are '
        'any; this comes before any other preference.'
    ),
    'ROTATE': (
        'Just before the pick, the target that took the most recent path given is set aside if another is '
        'still considered.'
    ),
    'SIBLING': (
        "A path, also one given as a fallback, does not count towards a target's limit if the path that "
        'target took last lies in the same directory; the target must still have room to take it.'
    ),
    'DIRECT': (
        "A target that has the path's own directory among its folders may hold 1 path more than limit for "
        'that path, except as a fallback.'
    ),
}
CHOICES = {
    'DEEPEST': (
        'On: The considered target with the greatest depth is picked. Off: The considered target with the '
        'least depth is picked.'
    ),
    'FIRST': (
        'On: A tie between targets goes to the first listed. Off: A tie between targets goes to the last '
        'listed.'
    ),
    'SORTED': 'On: Paths are handled in alphabetical order. Off: Paths are handled in input order.',
    'LOWER': (
        'On: Paths are put in lower case before anything else. Off: Paths keep their case, and case '
        'matters.'
    ),
}

def match_changes_to_targets(paths: list[str], targets: dict[str, list[str]], limit: int) -> list[tuple[str, str]]:
    if LOWER:
        paths = [path.lower() for path in paths]
    held = dict.fromkeys(targets, 0)
    matches = []
    if FALLBACK or ROTATE:
        previous = None
    if SIBLING:
        last_folder = {}
    for path in (sorted(paths) if SORTED else paths):
        if ONCE:
            if any(other == path and target for other, target in matches):
                continue
        depths = {}
        for name, folders in targets.items():
            room = limit - held[name]
            if DIRECT:
                if path.rpartition("/")[0] in folders:
                    room += 1
            watched = [folder.count("/") + 1 for folder in folders if path.startswith(folder + "/")]
            if watched and room > 0:
                depths[name] = max(watched)
        if FALLBACK:
            if not depths and previous is not None and held[previous] < limit:
                depths = {previous: 0}
        if not depths:
            matches.append((path, ""))
            continue
        options = list(depths) if FIRST else list(depths)[::-1]
        if DIRTY:
            options = [name for name in options if held[name]] or options
        if ROTATE:
            options = [name for name in options if name != previous] or options
        chosen = max(options, key=depths.get) if DEEPEST else min(options, key=depths.get)
        held[chosen] += 1
        if SIBLING:
            if last_folder.get(chosen) == path.rpartition("/")[0]:
                held[chosen] -= 1
            last_folder[chosen] = path.rpartition("/")[0]
        if FALLBACK or ROTATE:
            previous = chosen
        matches.append((path, chosen))
    return matches


# The generator of its calls.
def generate(rng, size):
    targets = dict(rng.sample([("app", ["src"]), ("lint", ["src", "lib"]), ("ui", ["src/ui"]), ("pkg", ["lib", "src/db"])], rng.randint(3, 4)))
    folders = ["src", "src/ui", "src/ui", "src/db", "lib", "doc", "src/ui/css"]
    paths = []
    for _ in range(size):
        paths.append(rng.choice(paths) if paths and rng.random() < 0.12 else rng.choice(folders) + "/" + rng.choice("abcdE") + ".c")
    return dict(paths=paths, targets=targets, limit=rng.choice([1, 2, 2, 3]) + size // 10)
