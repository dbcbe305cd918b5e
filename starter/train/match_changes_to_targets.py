# A model wrote this function with switches, from examples/subjects.txt:159.
SUMMARY = (
    'Matches the changed files in `paths` with build `targets`, which map names to the folders they watch. '
    "A target watches a path if the path starts with one of its folders followed by '/'. Its depth for that "
    'path is the number of parts of the deepest such folder. Normally a target can take a path if it '
    'watches the path and holds fewer than `limit` paths. For each path in turn, the targets that can take '
    "it are considered, and one is picked by depth and given the path. Returns (path, target or '' if none) "
    'for each path in the order handled, unless a rule leaves it out.'
)
RULES = {
    'ONCE': 'A path that has already been given to a target is skipped and left out of the result.',
    'FALLBACK': (
        'A path that no target can take goes to the target that took the most recent path given, whether or '
        'not it watches the path. That target must have fewer than `limit` paths that count towards its '
        'limit.'
    ),
    'DIRTY': (
        'Of the targets that can take a path, only those that already hold a path are considered, if there '
        'are any. This comes before any other preference.'
    ),
    'ROTATE': (
        'Just before the pick by depth, the target that took the most recent path given is set aside if '
        'another target is still considered.'
    ),
    'SIBLING': (
        "A path does not count towards a target's limit if the path that the target took last lies in the "
        'same directory. This holds however the path came to the target, but the target must still have '
        'room to take it.'
    ),
    'DIRECT': (
        "A target that has a path's own directory among its folders has a limit of `limit` + 1 for taking "
        'that path.'
    ),
}
CHOICES = {
    'DEEPEST': (
        'On: The considered target with the greatest depth is picked. Off: The considered target with the '
        'least depth is picked.'
    ),
    'FIRST': (
        'On: A tie in depth goes to the target listed first. Off: A tie in depth goes to the target listed '
        'last.'
    ),
    'SORTED': (
        'On: Paths are handled in sorted order, by character code. Off: Paths are handled in input order.'
    ),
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
INPUTS = (
    "`paths` is a non-empty list of relative file paths with '/' between parts, which may repeat, have "
    'capitals or have no folder; `targets` is a non-empty dict from lower-case names to non-empty lists of '
    "different lower-case folders, each non-empty and without a trailing '/'; `limit` is a whole number of "
    'at least 1.'
)


def draw_paths(rng, size, folders, files):
    paths = []
    for _ in range(size):
        path = f"{rng.choice(folders)}/{rng.choice(files)}".lstrip("/")
        paths.append(rng.choice(paths) if paths and rng.random() < 0.12 else path)
    return paths


def generate(rng, size):
    known = [("app", ["src"]), ("lint", ["src", "lib"]), ("ui", ["src/ui"]), ("pkg", ["lib", "src/db"])]
    targets = dict(rng.sample(known, rng.randint(3, 4)))
    folders = ["src", "src/ui", "src/ui", "src/db", "lib", "doc", "src/ui/css"]
    paths = draw_paths(rng, size, folders, ["main.c", "io.c", "log.c", "util.h", "View.c"])
    return dict(paths=paths, targets=targets, limit=rng.choice([1, 2, 2, 3]) + size // 10)


def generate_wide(rng, size):
    root, other = rng.sample(["server", "client", "tools", "packages", "web", "core", "services", "vendor"], 2)
    one, two, three = rng.sample(["api", "auth", "models", "net", "billing", "views", "tests", "storage"], 3)
    folders = [root, other, f"{root}/{one}", f"{root}/{two}", f"{root}/{one}/{two}", f"{root}/{one}/{two}/{three}"]
    names = ["backend", "docs", "bundle", "unit", "format", "release", "integration", "deploy", "typecheck"]
    names = rng.sample(names, rng.randint(1, 7))
    targets = {name: rng.sample(folders, rng.choice([1, 1, 2, 2, 3, 4])) for name in names}
    files = ["index.js", "config.py", "routes.go", "Makefile", "schema.sql", "README.md", "parser.rs", "cache.ts"]
    places = folders + folders[2:] + [f"{other}/{one}", rng.choice(["", root + "-old", root.title()])]
    paths = draw_paths(rng, size, places, rng.sample(files, 5))
    return dict(paths=paths, targets=targets, limit=rng.randint(1, min(12, 3 + size // len(names))))
