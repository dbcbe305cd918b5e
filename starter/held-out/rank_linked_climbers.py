# A model wrote this function with switches, from examples/subjects.txt:121.
SUMMARY = (
    "Ranks climbers from `attempts` (name, problem, topped), taken in order. An attempt's climber is "
    'normally the name that `aliases` links its name to, or its own name if that has no link. An attempt '
    'on a problem that its climber has already topped is ignored. Normally every other attempt is counted '
    'and costs 1 try, and gives 1 top if it is topped. Returns (climber, tops, total of tries) for the '
    'climbers that are listed, sorted by falling tops, then by rising tries, then by a last tie-break.'
)
RULES = {
    'FOLLOW': (
        'Links in `aliases` are followed from name to name, until a name has no link or links to a name '
        'already visited on the way. The name reached is the climber.'
    ),
    'DITTO': (
        'An empty name stands for the climber of the attempt directly before it, even an ignored one, '
        'with no further lookup. In the first attempt an empty name is an ordinary name.'
    ),
    'LIMIT': (
        'An attempt is ignored, even a top, if its climber already has 2 counted attempts on that '
        'problem, however many tries they cost.'
    ),
    'REST': (
        'A counted attempt costs 1 extra try if the latest counted attempt before it, on any problem, was '
        'by the same climber.'
    ),
    'FLASH': "A top at the climber's first counted attempt on that problem costs 1 try less.",
    'FIRST_ASCENT': 'The first counted top of each problem, by any climber, counts as 2 tops.',
}
CHOICES = {
    'ALL_TRIES': (
        "On: A climber's total of tries covers the counted attempts on all problems. Off: A climber's "
        'total of tries covers only the counted attempts on problems that the climber has topped.'
    ),
    'BY_NAME': (
        "On: The last tie-break is the order of the climbers' names by character code, so capitals come "
        "before small letters. Off: The last tie-break is the order of the climbers' first attempts."
    ),
    'LOWER': (
        'On: A name in an attempt is put in lower case before anything else, while `aliases` stays as '
        'given. Off: A name in an attempt is used as written, and case matters.'
    ),
    'LIST_ALL': (
        'On: Every climber with an attempt is listed, even without a top. Off: Climbers without a top are '
        'left out of the result.'
    ),
}

def rank_linked_climbers(attempts: list[tuple[str, str, bool]], aliases: dict[str, str]) -> list[tuple[str, int, int]]:
    tries = {}
    tops = {}
    if DITTO:
        previous = None
    if LIMIT:
        counted = []
    if REST:
        latest = None
    for name, problem, topped in attempts:
        if LOWER:
            name = name.lower()
        climber = name
        if FOLLOW:
            visited = {climber}
            while climber in aliases and aliases[climber] not in visited:
                climber = aliases[climber]
                visited.add(climber)
        else:
            climber = aliases.get(name, name)
        if DITTO:
            if not name and previous is not None:
                climber = previous
            previous = climber
        card = tries.setdefault(climber, {})
        done = tops.setdefault(climber, {})
        if problem in done:
            continue
        if LIMIT:
            if counted.count((climber, problem)) >= 2:
                continue
            counted.append((climber, problem))
        cost = 1
        if REST:
            if climber == latest:
                cost += 1
            latest = climber
        if FLASH:
            if topped and problem not in card:
                cost -= 1
        card[problem] = card.get(problem, 0) + cost
        if topped:
            done[problem] = 1
            if FIRST_ASCENT:
                if sum(problem in others for others in tops.values()) == 1:
                    done[problem] = 2
    table = []
    for climber in (sorted(tries) if BY_NAME else tries):
        if not LIST_ALL:
            if not tops[climber]:
                continue
        total = sum(tries[climber].values()) if ALL_TRIES else sum(tries[climber][problem] for problem in tops[climber])
        table.append((climber, sum(tops[climber].values()), total))
    return sorted(table, key=lambda row: (-row[1], row[2]))


# The generator of its calls.
INPUTS = (
    '`attempts` is a non-empty list of (name, problem, True or False), with repeats, where a name may be '
    'empty and a problem may not; `aliases` is a possibly empty dict between non-empty names, which may '
    'form chains and cycles; names and problems are made of ASCII letters in any case and digits.'
)


def generate(rng, size):
    climbers = rng.sample(["ann", "bob", "cy", "di", "eve"], 3)
    aliases = {"b7": climbers[0], "b9": rng.choice(["b7", "b7", climbers[1]])}
    attempts = []
    for _ in range(size):
        if attempts and rng.random() < 0.3:
            name, problem, _ = rng.choice(attempts[-2:])
        else:
            name, problem = rng.choice(climbers * 2 + ["b7", "b9", "b9", climbers[1].title()]), rng.choice("ABC")
        attempts.append(("" if attempts and rng.random() < 0.1 else name, problem, rng.random() < 0.45))
    return dict(attempts=attempts, aliases=aliases)


def generate_wide(rng, size):
    people = ["maria", "tom", "yusuf", "li", "christopher", "eva", "noor", "pavel", "zoe", "Ingrid", "Omar"]
    climbers = rng.sample(people, rng.randint(2, 6))
    tags = rng.sample(["bib12", "bib40", "bib107", "gecko", "Spider", "ace", "rocky", "guest"], rng.randint(0, 6))
    aliases = {tag: rng.choice(climbers + tags[:i][-1:] * 4) for i, tag in enumerate(tags)}
    if tags and rng.random() < 0.3:
        aliases[aliases[tags[0]]] = rng.choice(tags)
    walls = ["slab", "roof", "arete", "crack", "overhang", "dyno", "M1", "M2", "W10", "Traverse"]
    problems = rng.sample(walls, rng.randint(1, 6))
    attempts = []
    for _ in range(size):
        if attempts and rng.random() < 0.35:
            name, problem, _ = rng.choice(attempts[-2:])
        else:
            name, problem = rng.choice(climbers * 2 + tags), rng.choice(problems)
        name = rng.choice([name] * 15 + ["", "", name.title(), name.upper()])
        attempts.append((name, problem, rng.random() < 0.45))
    return dict(attempts=attempts, aliases=aliases)
