# A model wrote this function with switches, from examples/subjects.txt:14.
SUMMARY = (
    'Builds a league table from `results` (home, away, home goals, away goals), taken in order. Normally '
    'a win earns `win_points`, a draw 1 and a loss 0. Returns (team, points) for every team that played, '
    'sorted by falling points. Equal points are settled by a goal tie-break, and any tie that remains by '
    'a last tie-break.'
)
RULES = {
    'BIG_WIN': 'A win by more than 2 goals earns 1 extra point.',
    'CLOSE_LOSS': 'A team that scores and loses by exactly 1 goal earns 1 extra point.',
    'STREAK': 'A win earns 1 extra point if the team won its previous match as well.',
    'UPSET': 'A win earns 1 extra point if the opponent had more points than the winner before the match.',
    'BLANKS': (
        'A team that scores no goal in a match, and scored none in its previous match, loses 1 point. Its '
        'points may fall below 0.'
    ),
    'REMATCH': 'A result with the same home and away team as an earlier result is ignored entirely.',
}
CHOICES = {
    'DIFFERENCE': (
        'On: The goal tie-break is the higher goal difference. Off: The goal tie-break is the higher number '
        'of goals scored.'
    ),
    'BY_NAME': (
        'On: The last tie-break is alphabetical order. Off: The last tie-break is the order of first '
        'appearance in `results`, the home team before the away team.'
    ),
    'GOALLESS': 'On: A 0-0 draw earns 1 point like any draw. Off: A 0-0 draw earns no point.',
    'AWAY_DOUBLE': (
        'On: In the goal tie-break, goals scored by the away side count double, for and against. Off: In the '
        'goal tie-break, every goal counts once.'
    ),
}

def league_table(results: list[tuple[str, str, int, int]], win_points: int) -> list[tuple[str, int]]:
    points = {team: 0 for result in results for team in result[:2]}
    goals = dict(points)
    if STREAK:
        won = {}
    if BLANKS:
        blank = {}
    if REMATCH:
        played = set()
    for home, away, home_goals, away_goals in results:
        if REMATCH:
            if (home, away) in played:
                continue
            played.add((home, away))
        if UPSET:
            before = dict(points)
        for team, scored, conceded in ((home, home_goals, away_goals), (away, away_goals, home_goals)):
            if scored > conceded:
                points[team] += win_points
            elif (scored == conceded if GOALLESS else scored == conceded > 0):
                points[team] += 1
            if BIG_WIN:
                if scored - conceded > 2:
                    points[team] += 1
            if CLOSE_LOSS:
                if scored > 0 and conceded - scored == 1:
                    points[team] += 1
            if STREAK:
                if scored > conceded and won.get(team):
                    points[team] += 1
                won[team] = scored > conceded
            if UPSET:
                if scored > conceded and before[team] < max(before[home], before[away]):
                    points[team] += 1
            if BLANKS:
                if scored == 0 and blank.get(team):
                    points[team] -= 1
                blank[team] = scored == 0
        if AWAY_DOUBLE:
            away_goals *= 2
        goals[home] += home_goals - away_goals if DIFFERENCE else home_goals
        goals[away] += away_goals - home_goals if DIFFERENCE else away_goals
    teams = sorted(points) if BY_NAME else list(points)
    teams.sort(key=lambda team: (-points[team], -goals[team]))
    return [(team, points[team]) for team in teams]


# The generator of its calls.
INPUTS = (
    '`results` is a non-empty list of (home, away, home goals, away goals), where the teams are two '
    'different capitalised words, goals are whole numbers of at least 0 and a pairing may repeat, and '
    '`win_points` is a whole number of at least 1.'
)


def generate(rng, size):
    teams = rng.sample(["Ayr", "Bath", "Cork", "Derby", "Ely", "Fife"], min(6, 4 + size // 6))
    scores = [(0, 0), (0, 0), (1, 1), (2, 2), (1, 0), (0, 1), (2, 1), (1, 2), (2, 0), (3, 0), (1, 4), (2, 3)]
    results = []
    for _ in range(size):
        home, away = rng.sample(teams, 2)
        results.append((home, away, *rng.choice(scores)))
    return dict(results=results, win_points=rng.choice([2, 3, 3]))


def generate_wide(rng, size):
    pool = ["Leeds", "York", "Aberdeen", "Hull", "Wolverhampton", "Luton", "Swansea", "Perth", "Norwich", "Lincoln"]
    teams = rng.sample(pool, rng.randint(2 + size // 8, min(10, 4 + size // 3)))
    top = rng.choice([2, 3, 6, 9, 15, 40])
    results = []
    for _ in range(size):
        low = rng.choice([0, rng.randint(0, top)])
        score = [low, low + rng.choice([0, 0, 1, 1, 2, 3, rng.randint(0, top)])]
        rng.shuffle(score)
        results.append((*rng.sample(teams, 2), *score))
    return dict(results=results, win_points=rng.choice([1, 2, 3, 4, 4, 5, 6, 10]))
