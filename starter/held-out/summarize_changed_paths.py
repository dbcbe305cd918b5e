# A model wrote this function with switches, from examples/subjects.txt:11.
SUMMARY = (
    "Shortens a list of changed paths by cutting it into runs. A path's folder is its directories, cut "
    'to depth of them (at least 1). A path joins the last run if that has the same folder, and '
    'otherwise starts a new run. Returns (label, number of paths) for each run; the label is the '
    "folder's directories joined by '/', or '.' if there are none."
)
RULES = {
    'ONCE': 'A path that has been handled before, compared after any change of case, is skipped.',
    'ABSORB': (
        "A path also joins the last run if that run's folder is not empty and lies above the path's folder."
    ),
    'WIDEN': (
        'A path that cannot otherwise join the last run joins it if that run holds just one path and their '
        "folders share the first directory; the run's folder becomes their common leading directories."
    ),
    'BRIDGE': (
        "A path that cannot join the last run in any way joins the run before it if that run's current "
        "folder is exactly the path's and the last run holds just one path; the two runs then swap places."
    ),
    'NAME_SINGLE': 'A run that ends up with just one path has that whole path as its label.',
    'DITTO': (
        "As the last step, a label that is exactly that of an earlier run in the result is replaced by '@' "
        'and the position of the first such run, counted from 1.'
    ),
}
CHOICES = {
    'FROM_END': 'On: The paths are reversed before anything else. Off: The paths are not reversed.',
    'LOWER': (
        'On: Paths are put in lower case before they are used. Off: Paths keep their case, and case '
        'matters.'
    ),
    'SLASH': (
        "On: A folder's label ends in '/', also after '.'. Off: A folder's label has no final '/'."
    ),
    'BIG_FIRST': (
        'On: Before labelling, the runs are sorted by falling number of paths, keeping their order on ties. '
        'Off: The runs are not sorted.'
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
def generate(rng, size):
    folders = ["src/", "src/ui/"] + rng.sample(["src/db/", "src/ui/css/", "doc/", "Doc/", "lib/", ""], 2)
    folder, paths = rng.choice(folders), []
    for _ in range(size):
        if rng.random() < 0.6:
            folder = rng.choice(folders)
        if paths and rng.random() < 0.1:
            paths.append(rng.choice(paths))
        else:
            paths.append(folder + rng.choice("abcdeF") + rng.choice([".py", ".md"]))
    return dict(paths=paths, depth=rng.choice([1, 2, 2, 2, 2, 3]))
