# A model wrote this function with switches, from examples/subjects.txt:198.
SUMMARY = (
    "Gives out the chores in a household's `plan` of space-separated tokens. '-name' sends a person away and "
    "'+name' brings them back; either has no effect if the person is unknown or already in that state. Any "
    'other token is normally a chore. The distinct `people` stand in a line, all at home at first, and stay '
    'in the line while away. The people considered for a chore are normally all who are at home. The chore '
    'normally goes to the first of them in the line, who then goes to the back. Returns a list with an entry '
    "(chore, person) for each chore, with '' as the person if nobody is at home."
)
RULES = {
    'DITTO': (
        "A token '=' stands for the most recent chore token other than '=', as it was written, and is ignored "
        'if there is none.'
    ),
    'VARY': (
        'A person is not considered for a chore if their own latest entry so far lists the same chore, unless '
        'this holds for everybody at home. Not being considered does not itself move a person in the line. '
        'This is settled before any other rule affects who gets the chore.'
    ),
    'HEAVY': (
        "A chore ending in '!' is listed without that sign, and its doer owes a missed turn, even if the "
        'entry is later removed. Nobody owes more than one. When a person who owes a turn is first among '
        'several considered, they go to the back of the line and of those considered and owe nothing more, '
        'and the choice is made again.'
    ),
    'WELCOME': 'A person who comes back moves to the front of the line.',
    'HAND_OVER': (
        'When a person goes away and the latest entry so far is theirs, that entry is removed. Its chore is '
        'given out again at once, as a new chore written as the entry listed it.'
    ),
    'PASS_BY': (
        'When a chore is given, everybody who stands before its doer in the line, at home or not, goes to the '
        'back, in order and ahead of the doer.'
    ),
}
CHOICES = {
    'SORTED': (
        'On: The starting line is `people` in alphabetical order, before any reversing. Off: The starting '
        'line is `people` in the given order, before any reversing.'
    ),
    'REVERSED': (
        'On: The starting line is reversed, after any sorting. Off: The starting line is not reversed.'
    ),
    'IGNORE_CASE': (
        'On: `plan` is put in lower case before it is read. Off: `plan` keeps its case, and case matters.'
    ),
    'BY_PERSON': (
        'On: The entries are finally sorted by person, in the order made on ties. Off: The entries are '
        'returned in the order made.'
    ),
}

def read_chore_plan(plan: str, people: list[str]) -> list[tuple[str, str]]:
    line = sorted(set(people)) if SORTED else list(dict.fromkeys(people))
    if REVERSED:
        line.reverse()
    away = set()
    rota = []
    if DITTO:
        latest = None
    if HEAVY:
        resting = set()
    for token in (plan.lower() if IGNORE_CASE else plan).split():
        chore = token
        if token[0] in "+-":
            name = token[1:]
            chore = None
            if token[0] == "+" and name in away:
                away.remove(name)
                if WELCOME:
                    line.remove(name)
                    line.insert(0, name)
            elif token[0] == "-" and name in line and name not in away:
                away.add(name)
                if HAND_OVER:
                    if rota and rota[-1][1] == name:
                        chore = rota.pop()[0]
        if DITTO:
            if token[0] not in "+-":
                chore = latest = latest if token == "=" else token
        if chore is None:
            continue
        options = [name for name in line if name not in away]
        if HEAVY:
            heavy = chore.endswith("!")
            chore = chore.rstrip("!")
        if not options:
            rota.append((chore, ""))
            continue
        if VARY:
            last = {name: job for job, name in rota}
            options = [name for name in options if last.get(name) != chore] or options
        if HEAVY:
            while len(options) > 1 and options[0] in resting:
                resting.remove(options[0])
                line.remove(options[0])
                line.append(options[0])
                options.append(options.pop(0))
            if heavy:
                resting.add(options[0])
        place = line.index(options[0])
        if PASS_BY:
            line = line[place + 1:] + line[:place + 1]
        else:
            line.append(line.pop(place))
        rota.append((chore, options[0]))
    return sorted(rota, key=lambda entry: entry[1]) if BY_PERSON else rota


# The generator of its calls.
INPUTS = (
    "`plan` is a non-empty text of tokens separated by single spaces, each '=', a word, a word followed by "
    "one '!', or '+' or '-' followed by a name that need not be in `people`, with letters in any case, and "
    '`people` is a non-empty list of distinct lower-case names.'
)


def generate(rng, size):
    people = rng.sample(["ann", "bo", "cy", "di"], 3)
    away, tokens = set(), []
    for _ in range(size):
        if rng.random() < 0.33:
            name = rng.choice(people + sorted(away) * 3)
            tokens.append(("+" if name in away else "-") + name)
            away ^= {name}
        else:
            tokens.append(rng.choice(["mop", "mop", "bins", "bins", "cook!", "mop!", "Bins", "="]))
    return dict(plan=" ".join(tokens), people=people)


def generate_wide(rng, size):
    pool = "maria tom yusuf noor pavel zoe christopher ingrid kofi mei".split()
    people = rng.sample(pool, rng.choice([1, 2, 2, 3, 4, 4, 5, 6, 8]))
    chores = "dishes laundry vacuum shopping windows dust ironing recycling garden".split()
    chores = rng.sample(chores, rng.randint(1, 4))
    away, tokens = [], []
    for _ in range(size):
        roll = rng.random()
        if roll < 0.28:
            name = rng.choice(people + away * 3)
            token = ("+" if name in away else "-") + name
            away = [other for other in away if other != name] if name in away else away + [name]
        elif roll < 0.33:
            token = rng.choice("+-") + rng.choice(people + [rng.choice(pool)])
        elif roll < 0.42:
            token = "="
        else:
            token = rng.choice(chores) + rng.choice(["", "", "!"])
        tokens.append(rng.choice([token] * 18 + [token.title(), token.upper()]))
    return dict(plan=" ".join(tokens), people=people)
