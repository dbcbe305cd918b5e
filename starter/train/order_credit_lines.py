# A model wrote this function with switches, from examples/formatting.py:1#27.
SUMMARY = (
    'Orders `people` (name, team, credit points) for an acknowledgement that is printed in lines. A line '
    'normally holds `per_line` names, and the next one begins when it is full. People are named one at a '
    'time. Of the waiting people whom no rule sets aside for this pick, the one with the highest current '
    'points is named next. Returns the lines as lists of names.'
)
RULES = {
    'KEEP_TEAM': (
        'While the current line is begun and not full, people outside the team of the person named last are '
        'set aside, if anyone of that team is waiting. This comes before any other preference.'
    ),
    'NEW_LEAD': (
        'When the latest line is full, people are set aside if someone of their team stands first in any '
        'line, unless nobody would remain. This comes before any other preference.'
    ),
    'INITIALS': (
        'People whose name has the same first character as the name written last, even on the previous line, '
        'are set aside unless nobody would remain. This is the last preference before points decide.'
    ),
    'TEAM_DECAY': 'After a person is named, every waiting person of the same team loses 1 point.',
    'MERGE': (
        'When a person is named, all waiting entries with the same name are removed, whatever their team. For '
        "each one removed, the first listed person who is still waiting in the named person's team, if there "
        'is one, gains 1 point.'
    ),
    'BREAK_ON_DROP': (
        'A picked person starts a new line if their current points are more than 2 below the points that the '
        'previous person had when named. The pick is not made again for the new line.'
    ),
}
CHOICES = {
    'NAME_TIES': (
        'On: Among people with equal points the alphabetically first name wins, and list position decides '
        'between equal names. Off: Among people with equal points, list position alone decides.'
    ),
    'FIRST_LISTED': (
        'On: Where list position breaks a tie in points, the person listed first wins. Off: Where list '
        'position breaks a tie in points, the person listed last wins.'
    ),
    'ZERO_COUNTS': (
        'On: People who start with 0 points or fewer take part like everyone else. Off: People who start with '
        '0 points or fewer are left out.'
    ),
    'SHORT_FIRST': (
        'On: The first line is full at `per_line` - 1 names, but holds at least 1. Off: The first line is '
        'full at `per_line` names, like the others.'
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
INPUTS = (
    '`people` is a non-empty list of (name, team, points), where a name is a capitalised word that may '
    'repeat, a team is a lower-case word and points are a whole number that may be 0 or negative, and '
    '`per_line` is a whole number of at least 1.'
)


def generate(rng, size):
    names = ["Ann", "Abe", "Al", "Bo", "Bea", "Ben", "Cy", "Cal", "Dee", "Dan", "Eli", "Eva"][:min(12, 4 + size)]
    teams = rng.sample(["art", "code", "docs", "test"], rng.randint(2, 3))
    people = [(rng.choice(names), rng.choice(teams), rng.choice([0, 1, 2, 4, 4, 5, 5, 5, 8])) for _ in range(size)]
    return dict(people=people, per_line=rng.randint(2, 4))


def generate_wide(rng, size):
    pool = "Maria Marco Mei Miriam Sam Sofia Sebastian Sven Tom Tara Theodora Jo Jamal Julia Lena Luis Noor Zoe".split()
    names = rng.sample(pool, min(18, 2 + size))
    teams = ["design", "sound", "legal", "research", "marketing", "support", "video", "translation"]
    teams = rng.sample(teams, rng.randint(1, 6))
    top = rng.choice([4, 7, 12, 25, 60, 150])
    points = [-2, 0, rng.randint(1, top), rng.randint(1, top), top - 3] + [top - 2, top - 1, top - 1, top, top] * 2
    people = [(rng.choice(names), rng.choice(teams), rng.choice(points)) for _ in range(size)]
    return dict(people=people, per_line=rng.choice([1, 2, 3, 4, 5, 5, 6, 8]))
