# A model wrote this function with switches, from examples/subjects.txt:11.
SUMMARY = (
    "Shortens a list of changed `paths` by gathering them, one by one, into a list of runs. A path's "
    "directories are its '/'-separated parts except the last, and its folder is at most the first `depth` "
    'of them. Unless a rule says otherwise, a path joins the last run if that run has the same folder, '
    'and otherwise starts a new run with its own folder. Returns (label, number of paths) for each run. A '
    "run normally has its folder's label, which is made of the folder's directories joined by '/', or of "
    "'.' if there are none."
)
RULES = {
    'ONCE': 'A path that has been handled before is skipped. Paths are compared after any change of case.',
    'ABSORB': (
        "A path joins the last run if that run's folder has at least one directory and the path's folder lies "
        "inside it, at any depth. The run's folder stays as it is."
    ),
    'WIDEN': (
        'A path that cannot otherwise join the last run joins it if that run holds just one path and their '
        "folders have the same first directory. The run's folder becomes the leading directories that both "
        'share.'
    ),
    'BRIDGE': (
        "A path that cannot join the last run in any way joins the run before it, if that run's current "
        "folder is exactly the path's and the last run holds just one path. The two runs then swap places."
    ),
    'NAME_SINGLE': 'A run that ends up with just one path has that whole path as its label.',
    'DITTO': (
        "As the last step, a label that is exactly that of an earlier run in the result is replaced by '@' "
        'and the position of the first such run, counted from 1.'
    ),
}
CHOICES = {
    'FROM_END': (
        'On: The list of paths is reversed before anything else. Off: The list of paths is not reversed.'
    ),
    'LOWER': (
        'On: Paths are put in lower case before they are used. Off: Paths keep their case, and case matters.'
    ),
    'SLASH': (
        "On: A folder's label gets a final '/', and so '.' becomes './'. Off: A folder's label has no final "
        "'/'."
    ),
    'BIG_FIRST': (
        'On: Before they get their labels, the runs are sorted by falling number of paths, keeping their '
        'order on ties. Off: The runs are returned without being sorted.'
    ),
}

def summarize_changed_paths(paths: list[str], depth: int) -> list[tuple[str, int]]:
    runs = []
    for path in (paths[::-1] if FROM_END else paths):
        if LOWER:
            path = path.lower()
        if ONCE:
            if any(path in members for _, members in runs):
                continue
        folder = path.split("/")[:-1][:depth]
        if runs:
            current, members = runs[-1]
            if folder == current:
                members.append(path)
                continue
            if ABSORB:
                if current and folder[:len(current)] == current:
                    members.append(path)
                    continue
            if WIDEN:
                if len(members) == 1 and current and folder[:1] == current[:1]:
                    while folder[:len(current)] != current:
                        current.pop()
                    members.append(path)
                    continue
            if BRIDGE:
                if len(runs) > 1 and len(members) == 1 and runs[-2][0] == folder:
                    runs[-2][1].append(path)
                    runs.append(runs.pop(-2))
                    continue
        runs.append((folder, [path]))
    if BIG_FIRST:
        runs.sort(key=lambda run: -len(run[1]))
    summary = []
    for folder, members in runs:
        label = "/".join(folder) or "."
        if SLASH:
            label += "/"
        if NAME_SINGLE:
            if len(members) == 1:
                label = members[0]
        if DITTO:
            labels = [other for other, _ in summary]
            if label in labels:
                label = f"@{labels.index(label) + 1}"
        summary.append((label, len(members)))
    return summary


# The generator of its calls.
INPUTS = (
    '`paths` is a non-empty, unsorted list of relative file paths, repeats allowed, each a file name '
    "after zero or more directories, with '/' between them and names made of letters in any case, digits, "
    "'_' and '.'; `depth` is a whole number of at least 1."
)


def draw(rng, size, folders, files):
    folder, paths = rng.choice(folders), []
    for _ in range(size):
        if rng.random() < 0.6:
            folder = rng.choice(folders)
        paths.append(rng.choice(paths) if paths and rng.random() < 0.1 else folder + rng.choice(files))
    return paths


def generate(rng, size):
    folders = ["src/", "src/ui/"] + rng.sample(["src/db/", "src/ui/css/", "doc/", "Doc/", "lib/", ""], 2)
    files = ["app.py", "cli.py", "main.py", "util.py", "log.py", "api.md", "faq.md", "todo.md", "README", "run.sh"]
    return dict(paths=draw(rng, size, folders, files), depth=rng.choice([1, 2, 2, 2, 2, 3]))


def generate_wide(rng, size):
    names = ["server", "client", "tests", "assets", "core", "Models", "v2", "api", "api_docs", "build", "components"]
    depth = rng.choice([1, 2, 3, 3, 4, 4, 5, 6])
    trunk = rng.sample(names, depth + 1)
    branches = [trunk, trunk[:depth]]
    for _ in range(rng.randint(1, 5)):
        stem = trunk[:rng.choice([0, depth - 1, rng.randint(0, depth)])]
        branches.append(stem + rng.sample(names, rng.randint(0, 2)))
    folders = ["".join(name + "/" for name in branch) for branch in branches]
    folders += [rng.choice(folders).title()] * rng.randint(0, 1)
    files = ["index.html", "Makefile", "makefile", "config.yaml", "test_db.go", "logo2.png", "Main.java", ".gitignore"]
    return dict(paths=draw(rng, size, folders, files), depth=depth)
