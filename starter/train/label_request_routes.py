# A model wrote this function with switches, from examples/subjects.txt:134.
SUMMARY = (
    'Labels request `paths`, in order, with the `routes` that serve them. Paths and routes are split at '
    "'/', ignoring empty parts. A route repeated with exactly the same text counts once, at its first "
    'place. Routes that differ only in empty parts are separate routes. A route matches if it has as '
    "many parts as the path, and each is '*' or equal to the path's part. The matching routes are the "
    'candidates, and the usual pick among them serves the path unless a rule says otherwise. Returns '
    '(path as shown, its route or an empty text) for each path.'
)
RULES = {
    'PARENT': (
        "As the last change before a path is first matched, its '..' parts are removed from left to right. "
        'Each takes with it the remaining part before it, if there is one.'
    ),
    'FALLBACK': (
        'A path that has more than one part after all other changes and matches no route is tried once more '
        'without its last part.'
    ),
    'STICKY': (
        'If the route that most recently served a path is a candidate and has not been set aside, it wins in '
        'place of the usual pick.'
    ),
    'QUOTA': (
        'Before any other preference, candidates that have served 2 or more paths are set aside, unless none '
        'would remain.'
    ),
    'CACHE': (
        "A path with exactly the same given text as an earlier path gets the earlier path's route or empty "
        'text, and has no other effect. The repeat does not count as served or as having found a route.'
    ),
    'RELATIVE': (
        "A path that does not start with '/' builds on the latest path that found a route, if there is one. "
        "That path's parts, as they finally matched and without the last one, are put in front of its own. "
        'This comes before any of its parts is removed.'
    ),
}
CHOICES = {
    'SPECIFIC': (
        "On: The usual pick is the candidate with the fewest '*' parts. Off: The usual pick is the candidate "
        "with the most parts before its first '*', all of them if it has none."
    ),
    'FIRST': (
        'On: A tie in the usual pick goes to the route listed first. Off: A tie in the usual pick goes to '
        'the route listed last.'
    ),
    'IGNORE_CASE': (
        "On: A path's parts are put in lower case for matching. Off: A path's parts keep their case, and "
        'case matters in matching.'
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
INPUTS = (
    '`paths` is a non-empty list of non-empty texts whose parts, words of letters in any case, numbers '
    "or '..', are joined by '/', and `routes` is a non-empty list of texts that start with '/' and whose "
    "parts are lower-case words, numbers or '*'; in both lists texts may repeat, be just '/' or have "
    "extra slashes, and a path need not start with '/'."
)


def generate(rng, size):
    routes = "/docs/* /*/api /*/* /docs/api /*/cli /blog/* /docs/*/* /*/api/faq /docs/*/faq /docs".split()
    paths = []
    for _ in range(size):
        path = "/" + rng.choice(["docs", "docs", "docs", "blog", "Docs"]) + rng.choice(["/api", "/api", "/cli"])
        path += rng.choice(["", "", "", "/", "/faq", "/faq", "/../cli"])
        roll = rng.random()
        paths.append(rng.choice(["api", "cli"]) if roll < 0.15 else rng.choice(paths) if paths and roll < 0.3 else path)
    return dict(paths=paths, routes=rng.sample(routes, rng.randint(4, 6)))


def generate_wide(rng, size):
    pools = ["shop admin account portal store", "orders users products invoices cart", "42 7 1308 latest search",
             "items photos reviews notes", "edit view download"]
    levels = [rng.sample(pool.split(), 2) for pool in pools]
    depth = rng.randint(1, 5)

    def draw():
        length = rng.choice([depth] * 5 + [depth - 1, depth + 1])
        return [rng.choice(level + level[:1] * 3) for level in levels[:length]]

    routes = []
    for _ in range(rng.choice([1, 3, 5, 7, 9, 12])):
        route = "/" + "/".join("*" if rng.random() < 0.5 else part for part in draw())
        routes.append(route + "/" if rng.random() < 0.08 else route)
    paths = []
    for _ in range(size):
        parts = [rng.choice([part] * 24 + [part.title(), part.upper()]) for part in draw()]
        if rng.random() < 0.15:
            place = rng.randint(0, len(parts))
            parts[place:place] = rng.choice([["old", ".."], ["help", ".."], [".."], ["help", "old", "..", ".."], [""]])
        path = "/" + "/".join(parts) + rng.choice([""] * 7 + ["/"])
        roll = rng.random()
        if roll < 0.17:
            path = "/".join(rng.choice([parts[-1:], parts[-1:], [".."] + parts[-2:]])) or "/"
        paths.append(rng.choice(paths) if paths and roll > 0.87 else path)
    return dict(paths=paths, routes=routes)
