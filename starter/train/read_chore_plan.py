# A model wrote this function with switches, from examples/subjects.txt:198.
SUMMARY = (
    "Reads a household's plan of space-separated tokens. '-name' sends a person away and '+name' brings "
    'them back; such a token has no effect if the person is unknown or already in that state. Any other '
    'token is a chore. The distinct people stand in a line, all at home at first, and a chore goes to '
    'the first person in line who is at home, who then goes to the back. Returns (chore, person) for '
    "each chore when it is settled, with '' if nobody is at home."
)
RULES = {
    'DITTO': (
        "A token '=' stands for the most recent chore token as it was written, and is ignored if there is "
        'none.'
    ),
    'VARY': (
        'A person whose own latest chore in the result has the same listed name is not considered, and '
        'keeps their place, unless that holds for everybody at home; this comes before any missed turn.'
    ),
    'HEAVY': (
        "A chore ending in '!' is listed without that sign, and its doer owes one missed turn, even if the "
        'chore is later handed over. When such a person is first among several considered, they go to the '
        'back of the line and of those considered, owe nothing more, and the choice is made again.'
    ),
    'WELCOME': 'A person who comes back moves to the front of the line.',
    'HAND_OVER': (
        'When a person goes away, the entry settled last is removed and settled again at once if it was '
        'theirs; it is then an ordinary chore under its listed name.'
    ),
    'PASS_BY': (
        'When a chore is given, everybody who stood before its doer goes to the back too, in order and '
        'ahead of the doer.'
    ),
}
CHOICES = {
    'SORTED': 'On: The line starts in alphabetical order. Off: The line starts in the given order.',
    'REVERSED': (
        'On: The starting line is reversed, after any sorting. Off: The starting line is not reversed.'
    ),
    'IGNORE_CASE': (
        'On: The plan is put in lower case before it is read. Off: The plan keeps its case, and case '
        'matters.'
    ),
    'BY_PERSON': (
        'On: The result is finally sorted by person, keeping its order on ties. Off: The result is not '
        'sorted.'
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
