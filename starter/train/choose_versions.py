# A model wrote this function with switches, from examples/subjects.txt:160.
SUMMARY = (
    'Chooses versions for `requests` (package, low, high), in order. The `mirrors` are numbered from 0 '
    'and form a ring, and each maps packages to the versions that it offers. A version normally qualifies '
    'if it is at least low and within high. The turn starts at mirror 0. Unless a rule says otherwise, a '
    'request asks the mirrors round the ring, beginning with the one whose turn it is, and the first with '
    'a qualifying version serves it. The turn normally moves on after a served request, and it stays '
    'after any other. Returns (package, version, mirror) for each served request.'
)
RULES = {
    'NO_DOWNGRADE': 'Versions below the one most recently chosen for the package do not qualify.',
    'REUSE': (
        "If some of the serving mirror's qualifying versions were chosen earlier for the package, only those "
        'may be picked.'
    ),
    'PENALTY': (
        'The mirrors that a request asks and finds without a qualifying version are asked after all others, '
        'for the next request only. Among themselves they keep the ring order that begins at that next '
        "request's turn."
    ),
    'RELAX': (
        "If the previous request was not served, a request's high is 1 higher than given. This never adds up."
    ),
    'FRESHER': (
        'When a request finds the first mirror with a qualifying version, the mirror that it would ask next '
        "serves it instead if that mirror's highest qualifying version is higher. Looking at that next mirror "
        'does not count as asking it.'
    ),
    'KEEP_TURN': (
        'After a served request, the turn stays where it is if the previous served request was for the same '
        'package, whatever else applies.'
    ),
}
CHOICES = {
    'NEWEST': (
        "On: Of the serving mirror's versions that may be picked, the highest is chosen. Off: Of the serving "
        "mirror's versions that may be picked, the lowest is chosen."
    ),
    'INCLUSIVE': (
        'On: A version is within high if it is at most high. Off: A version is within high only if it is '
        'below high.'
    ),
    'AFTER_SERVER': (
        'On: When the turn moves on, it goes to the mirror that follows the serving mirror in the ring. Off: '
        'When the turn moves on, it goes one step round the ring, whichever mirror served.'
    ),
    'BACKWARDS': (
        'On: The ring runs towards lower numbers, and the last mirror follows mirror 0. Off: The ring runs '
        'towards higher numbers, and mirror 0 follows the last mirror.'
    ),
}

def choose_versions(requests: list[tuple[str, int, int]], mirrors: list[dict[str, list[int]]]) -> list[tuple[str, int, int]]:
    step = -1 if BACKWARDS else 1
    turn = 0
    served = []
    if PENALTY:
        failed = []
    if RELAX:
        missed = False
    for package, low, high in requests:
        if NO_DOWNGRADE:
            low = max([low] + [version for name, version, _ in served if name == package][-1:])
        if RELAX:
            if missed:
                high += 1
        order = [(turn + step * i) % len(mirrors) for i in range(len(mirrors))]
        if PENALTY:
            order.sort(key=lambda mirror: mirror in failed)
        offers = [[version for version in mirrors[mirror].get(package, []) if low <= version and (version <= high if INCLUSIVE else version < high)] for mirror in order]
        place = next((i for i, offer in enumerate(offers) if offer), None)
        if PENALTY:
            failed = order[:place]
        if RELAX:
            missed = place is None
        if place is None:
            continue
        if FRESHER:
            if place + 1 < len(order) and any(version > max(offers[place]) for version in offers[place + 1]):
                place += 1
        options = offers[place]
        if REUSE:
            options = [version for version in options if any(entry[:2] == (package, version) for entry in served)] or options
        served.append((package, max(options) if NEWEST else min(options), order[place]))
        if KEEP_TURN:
            if len(served) > 1 and served[-2][0] == package:
                continue
        turn = ((order[place] if AFTER_SERVER else turn) + step) % len(mirrors)
    return served


# The generator of its calls.
INPUTS = (
    '`requests` is a non-empty list of (lower-case name, low, high) with whole numbers 0 <= low <= high, '
    'and `mirrors` is a non-empty list of dicts, possibly empty, from lower-case names to non-empty '
    'rising lists of distinct whole numbers of at least 0; a requested name may be missing from any or '
    'all of them.'
)


def generate(rng, size):
    names = rng.sample(["zlib", "curl", "git"], rng.randint(2, 3))
    mirrors = [
        {name: sorted(rng.sample(range(1, 7), rng.randint(2, 3))) for name in names if rng.random() < 0.8}
        for _ in range(3)
    ]
    requests = []
    for _ in range(size):
        low = rng.randint(1, 4)
        requests.append(("vim" if rng.random() < 0.08 else rng.choice(names), low, low + rng.randint(1, 4)))
    return {"requests": requests, "mirrors": mirrors}


def generate_wide(rng, size):
    pool = ["numpy", "flask", "pandas", "sqlite", "openssl", "pytest", "matplotlib", "redis", "lxml", "django"]
    missing, *names = rng.sample(pool, rng.randint(2, 6))
    first, span = rng.choice([0, 0, 1, 8, 17, 110]), rng.randint(6, 14)
    versions = range(first, first + span)
    mirrors = [
        {name: sorted(rng.sample(versions, rng.randint(1, 6))) for name in names if rng.random() < 0.75}
        for _ in range(rng.choice([1, 2, 3, 4, 4, 5, 6, 7]))
    ]
    requests = []
    for _ in range(size):
        low = rng.choice(versions[:-2])
        requests.append((missing if rng.random() < 0.08 else rng.choice(names), low, low + rng.randint(0, span - 2)))
    return {"requests": requests, "mirrors": mirrors}
