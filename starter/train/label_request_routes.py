# A model wrote this function with switches, from examples/subjects.txt:134.
SUMMARY = (
    'Labels request paths, in order, with the routes that serve them. Paths and routes are split at '
    "'/', ignoring empty parts. A route repeated with exactly the same text counts once at its first "
    'place; routes that differ only in empty parts are separate routes. A route matches if it has as '
    "many parts as the path and each is equal to the path's part or is '*'. Returns (path, the winning "
    'route or an empty text) for each path.'
)
RULES = {
    'PARENT': (
        "Before matching, and after any parts are put in front, each part '..' is removed from left to "
        'right, together with the remaining part before it if there is one.'
    ),
    'FALLBACK': (
        'A path that has more than one part after all other changes and matches no route is tried once more '
        'without its last part.'
    ),
    'STICKY': (
        'If the route that most recently served a path is among the matching candidates, it wins; this is '
        'decided last before the usual pick.'
    ),
    'QUOTA': (
        'Before any other preference, matching routes that have served 2 or more paths are set aside if a '
        'matching route with fewer remains.'
    ),
    'CACHE': (
        "A path with exactly the same given text as an earlier path gets that one's label, even an empty "
        'one, and has no other effect; it does not count as served or matched.'
    ),
    'RELATIVE': (
        "A path that does not start with '/' first gets put in front of it all but the last part of the "
        'latest path that found a route, in the form that finally matched, if there is one.'
    ),
}
CHOICES = {
    'SPECIFIC': (
        "On: The usual pick is the candidate with the fewest '*' parts. Off: The usual pick is the "
        "candidate with the most parts before its first '*', all of them if it has none."
    ),
    'FIRST': (
        'On: A tie between routes goes to the first listed. Off: A tie between routes goes to the last '
        'listed.'
    ),
    'IGNORE_CASE': (
        "On: A path's parts are lowercased before matching. Off: A path's parts keep their case."
    ),
    'SHOW_PARTS': (
        "On: A path is shown as '/' followed by its own non-empty parts, as typed, joined by '/'. Off: A "
        'path is shown exactly as given.'
    ),
}

def label_request_routes(paths: list[str], routes: list[str]) -> list[tuple[str, str]]:
    patterns = {route: [part for part in route.split("/") if part] for route in routes}
    labels = []
    if STICKY or QUOTA:
        served = []
    if CACHE:
        cache = {}
    if RELATIVE:
        base = []
    for path in paths:
        parts = [part for part in path.split("/") if part]
        shown = "/" + "/".join(parts) if SHOW_PARTS else path
        if CACHE:
            if path in cache:
                labels.append((shown, cache[path]))
                continue
        if IGNORE_CASE:
            parts = [part.lower() for part in parts]
        if RELATIVE:
            if not path.startswith("/"):
                parts = base + parts
        if PARENT:
            resolved = []
            for part in parts:
                resolved = resolved[:-1] if part == ".." else resolved + [part]
            parts = resolved
        options = [route for route, pattern in patterns.items() if len(pattern) == len(parts) and all(want in ("*", part) for want, part in zip(pattern, parts))]
        if FALLBACK:
            if not options and len(parts) > 1:
                parts = parts[:-1]
                options = [route for route, pattern in patterns.items() if len(pattern) == len(parts) and all(want in ("*", part) for want, part in zip(pattern, parts))]
        if QUOTA:
            options = [route for route in options if served.count(route) < 2] or options
        if STICKY:
            if served and served[-1] in options:
                options = served[-1:]
        if not FIRST:
            options.reverse()
        winner = min(options, key=lambda route: patterns[route].count("*") if SPECIFIC else -(patterns[route] + ["*"]).index("*"), default="")
        if STICKY or QUOTA:
            if winner:
                served.append(winner)
        if RELATIVE:
            if winner:
                base = parts[:-1]
        if CACHE:
            cache[path] = winner
        labels.append((shown, winner))
    return labels


# The generator of its calls.
def generate(rng, size):
    routes = rng.sample(["/a/*", "/*/x", "/*/*", "/a/x", "/*/y", "/b/*", "/a/*/*", "/*/x/y", "/a/*/y", "/a"], rng.randint(4, 6))
    paths = []
    for _ in range(size):
        path = f"/{rng.choice('aaabA')}/{rng.choice('xxy')}" + rng.choice(["", "", "", "/", "/y", "/y", "/../y"])
        roll = rng.random()
        paths.append(rng.choice("xy") if roll < 0.15 else rng.choice(paths) if paths and roll < 0.3 else path)
    return dict(paths=paths, routes=routes)
