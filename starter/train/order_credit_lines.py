# A model wrote this function with switches, from examples/formatting.py:1#27.
SUMMARY = (
    'Orders people (name, team, credit points) for an acknowledgement that is printed in lines of '
    'per_line names, per_line being at least 1. At each step the waiting person with the highest points '
    'is named next. Returns the lines as lists of names.'
)
RULES = {
    'KEEP_TEAM': (
        'While the current line is begun and not full, only people of the team of the person named last are '
        'considered, if any wait; this comes before any other preference.'
    ),
    'NEW_LEAD': (
        'When the latest line is full, people whose team has already started any line are set aside if '
        'anyone else waits; this comes before any other preference.'
    ),
    'INITIALS': (
        'Just before points decide, people with the same first character as the name before, also on the '
        'previous line, are set aside if anyone else is still considered.'
    ),
    'TEAM_DECAY': 'After a person is named, everyone waiting of that team loses 1 point.',
    'MERGE': (
        'When a person is named, waiting entries of the same name in any team are removed, and the first '
        "listed person still waiting of the named person's team, if any, gains 1 point for each."
    ),
    'BREAK_ON_DROP': (
        'A picked person whose current points are more than 2 below those that the person before had when '
        'named starts a new line; the pick is not made again.'
    ),
}
CHOICES = {
    'NAME_TIES': (
        'On: Equal points go to the alphabetically first name, then by list position. Off: Equal points are '
        'decided by list position alone.'
    ),
    'FIRST_LISTED': (
        'On: List position favours the person listed first. Off: List position favours the person listed '
        'last.'
    ),
    'ZERO_COUNTS': (
        'On: People who start with no positive points are named too. Off: People who start with no positive '
        'points are left out.'
    ),
    'SHORT_FIRST': (
        'On: The first line holds one name fewer, but at least 1. Off: The first line is as long as the '
        'others.'
    ),
}

def order_credit_lines(people: list[tuple[str, str, int]], per_line: int) -> list[list[str]]:
    points = {i: person[2] for i, person in enumerate(people)}
    if not ZERO_COUNTS:
        points = {i: value for i, value in points.items() if value > 0}
    lines = []
    if BREAK_ON_DROP:
        previous = None
    while points:
        room = per_line
        if SHORT_FIRST:
            if len(lines) == 1:
                room = max(1, per_line - 1)
        fresh = not lines or len(lines[-1]) >= room
        options = list(points)
        if KEEP_TEAM:
            if not fresh:
                options = [i for i in options if people[i][1] == people[lines[-1][-1]][1]] or options
        if NEW_LEAD:
            if fresh:
                options = [i for i in options if all(people[line[0]][1] != people[i][1] for line in lines)] or options
        if INITIALS:
            if lines:
                options = [i for i in options if people[i][0][:1] != people[lines[-1][-1]][0][:1]] or options
        if not FIRST_LISTED:
            options.reverse()
        if NAME_TIES:
            options.sort(key=lambda i: people[i][0])
        chosen = max(options, key=points.get)
        if BREAK_ON_DROP:
            if lines and previous - points[chosen] > 2:
                fresh = True
            previous = points[chosen]
        del points[chosen]
        if fresh:
            lines.append([])
        lines[-1].append(chosen)
        if MERGE:
            repeats = [i for i in points if people[i][0] == people[chosen][0]]
            points = {i: value for i, value in points.items() if i not in repeats}
            for i in points:
                if people[i][1] == people[chosen][1]:
                    points[i] += len(repeats)
                    break
        if TEAM_DECAY:
            for i in points:
                if people[i][1] == people[chosen][1]:
                    points[i] -= 1
    return [[people[i][0] for i in line] for line in lines]


# The generator of its calls.
def generate(rng, size):
    names = ["Ann", "Abe", "Al", "Bo", "Bea", "Ben", "Cy", "Cal", "Dee", "Dan", "Eli", "Eva"][:min(12, 4 + size)]
    teams = rng.sample(["art", "code", "docs", "test"], rng.randint(2, 3))
    people = [(rng.choice(names), rng.choice(teams), rng.choice([0, 1, 2, 4, 4, 5, 5, 5, 8])) for _ in range(size)]
    return dict(people=people, per_line=rng.randint(2, 4))
