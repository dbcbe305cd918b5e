# A model wrote this function with switches, from examples/subjects.txt:121.
SUMMARY = (
    'Ranks climbers from attempts (name, problem, topped), taken in order. An attempt belongs to the '
    'name that aliases links its name to, or to its own name if it has no link. Every attempt counts as '
    'a try, except that attempts on a problem its climber has already topped are ignored. Returns '
    '(climber, tops, tries) for the climbers, by falling tops, then rising tries, then a last '
    'tie-break.'
)
RULES = {
    'FOLLOW': (
        'Aliases are followed on and on, until a name has no alias or its alias has already been visited on '
        'the way.'
    ),
    'DITTO': (
        'An empty name stands for the climber of the attempt directly before it, even an ignored one, with '
        'no further lookup; in the first attempt it is an ordinary name.'
    ),
    'LIMIT': (
        'An attempt is ignored, even a top, if its climber already has 2 counted attempts on that problem, '
        'regardless of any extra tries.'
    ),
    'REST': (
        'A counted attempt costs 1 extra try in the total if the counted attempt before it was by the same '
        'climber.'
    ),
    'FLASH': (
        "A top at the climber's first counted attempt on that problem takes 1 off their total of tries."
    ),
    'FIRST_ASCENT': 'The first counted top of a problem by anyone counts as 2 tops.',
}
CHOICES = {
    'ALL_TRIES': (
        "On: The total of tries covers all of a climber's problems. Off: The total of tries, with all "
        'extras and reductions, covers only the problems the climber has topped.'
    ),
    'BY_NAME': (
        'On: The last tie-break is alphabetical order. Off: The last tie-break is the order of first '
        'attempt.'
    ),
    'LOWER': (
        'On: A name in an attempt is put in lower case before it is looked up. Off: A name in an attempt is '
        'used as written.'
    ),
    'LIST_ALL': (
        'On: Climbers without a top are listed too. Off: Climbers without a top are left out of the result.'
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
