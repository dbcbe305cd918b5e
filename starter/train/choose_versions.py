# A model wrote this function with switches, from examples/subjects.txt:160.
SUMMARY = (
    'Chooses versions for requests (package, low, high), in order, from mirrors numbered from 0, each '
    'mapping packages to the versions it offers. A version qualifies if it is at least low and within '
    'high. The mirrors take turns: the turn starts at mirror 0, a request asks the mirrors round the '
    'ring from the one whose turn it is, and the first with a qualifying version serves it. After a '
    'served request the turn moves on; otherwise it stays. Returns (package, version, mirror) for each '
    'served request.'
)
RULES = {
    'NO_DOWNGRADE': 'Versions below the one most recently chosen for the package do not qualify.',
    'REUSE': (
        "If the serving mirror's qualifying versions include any chosen earlier for the package, only those "
        'are considered.'
    ),
    'PENALTY': (
        'A mirror that is asked before the first suitable one, or for a request that nobody serves, is '
        'asked after all others for the next request only; such mirrors keep their ring order from that '
        "request's turn."
    ),
    'RELAX': 'If the previous request was not served, a request\'s high is 1 higher; this never adds up.',
    'FRESHER': (
        'If the mirror that would be asked after the first suitable one has a higher qualifying version '
        "than any of the first's, it serves instead; this look does not count as asking."
    ),
    'KEEP_TURN': (
        'The turn stays where it is after a served request for the same package as the most recent earlier '
        'served request, whatever else applies.'
    ),
}
CHOICES = {
    'NEWEST': (
        'On: The highest considered version of the serving mirror is chosen. Off: The lowest considered '
        'version of the serving mirror is chosen.'
    ),
    'INCLUSIVE': 'On: A version equal to high is within it. Off: Only versions below high are within it.',
    'AFTER_SERVER': (
        'On: The turn moves on to the mirror after the one that served. Off: The turn moves on to the '
        'mirror after the one whose turn it was.'
    ),
    'BACKWARDS': (
        'On: The ring runs towards lower numbers, from 0 to the last mirror. Off: The ring runs towards '
        'higher numbers, from the last mirror to 0.'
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
def generate(rng, size):
    names = ["a", "b", "c"][:rng.randint(2, 3)]
    mirrors = [{name: sorted(rng.sample(range(1, 7), rng.randint(2, 3))) for name in names if rng.random() < 0.8} for _ in range(3)]
    requests = []
    for _ in range(size):
        low = rng.randint(1, 4)
        requests.append(("z" if rng.random() < 0.08 else rng.choice(names), low, low + rng.randint(1, 4)))
    return {"requests": requests, "mirrors": mirrors}
