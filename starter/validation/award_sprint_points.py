# A model wrote this function with switches, from examples/subjects.txt:118.
SUMMARY = (
    'Awards the points of a cycling race. `sprints` lists, in race order, (stage, riders in finishing '
    "order). A rider is a path 'team/name', and only a rider's first mention in a sprint counts. Normally "
    "the first rider of a sprint is due `top` points and each further one 1 less, but not below 0. A rider's "
    'award is what they are due, unless a rule changes it. Returns nested dicts: team, then name, then a '
    "list that has an entry for each of that rider's positive awards. Riders and teams without a positive "
    'award are left out.'
)
RULES = {
    'ONE_PER_TEAM': (
        'A rider with at least 2 team-mates ahead of them in the sprint is due nothing, but still takes up '
        'their place and still counts as a team-mate.'
    ),
    'DEFEND': (
        'The first rider of a sprint gets 1 extra if they got a positive award in the sprint directly '
        'before.'
    ),
    'LEAD_OUT': (
        'A rider who is due points gets 1 extra if the rider listed directly behind them, repeats aside, is '
        'a team-mate.'
    ),
    'HANDICAP': (
        'A rider who alone had the highest positive total of awards before the sprint, over all stages, gets '
        '1 less, not below 0. This comes after any extra points and before any doubling of the award.'
    ),
    'ROLL_OVER': (
        'If a sprint has fewer than `top` distinct riders, the points due in the next sprint count down from '
        '`top` plus 1. This never adds up over several sprints.'
    ),
    'FINALE': (
        "In a sprint that is the last of the race or is followed by one of another stage, the first rider's "
        'award is doubled, after any other rule has changed it.'
    ),
}
CHOICES = {
    'STAGE_RESET': (
        'On: Before a sprint whose stage differs from that of the sprint before, a 0 is added as a divider '
        'to the list of every rider who has a positive award so far. Off: Nothing marks a change of stage in '
        'the lists.'
    ),
    'LATEST_FIRST': (
        "On: Each rider's finished list is in reverse race order. Off: Each rider's finished list is in race "
        'order.'
    ),
    'RUNNING': (
        "On: The entry for an award is the rider's total so far, that award included. Off: The entry for an "
        'award is that award alone.'
    ),
    'IGNORE_CASE': (
        "On: The riders' paths are put in lower case before anything else. Off: The riders' paths keep their "
        'case, and case matters.'
    ),
}

def award_sprint_points(sprints: list[tuple[int, list[str]]], top: int) -> dict[str, dict[str, list[int]]]:
    table = {}
    if HANDICAP or RUNNING:
        totals = {}
    if DEFEND:
        scorers = set()
    if ROLL_OVER:
        thin = False
    for index, (stage, listed) in enumerate(sprints):
        riders = list(dict.fromkeys(path.lower() if IGNORE_CASE else path for path in listed))
        teams = [path.partition("/")[0] for path in riders]
        if STAGE_RESET:
            if index and sprints[index - 1][0] != stage:
                for members in table.values():
                    for awards in members.values():
                        awards.append(0)
        first = top
        if ROLL_OVER:
            if thin:
                first += 1
            thin = len(riders) < top
        if HANDICAP:
            leaders = [path for path in totals if totals[path] == max(totals.values())]
        if DEFEND:
            defenders, scorers = scorers, set()
        for place, path in enumerate(riders):
            points = max(0, first - place)
            if ONE_PER_TEAM:
                if teams[:place].count(teams[place]) >= 2:
                    points = 0
            if LEAD_OUT:
                if points and teams[place + 1:place + 2] == [teams[place]]:
                    points += 1
            if DEFEND:
                if place == 0 and path in defenders:
                    points += 1
            if HANDICAP:
                if leaders == [path]:
                    points = max(0, points - 1)
            if FINALE:
                if place == 0 and (index + 1 == len(sprints) or sprints[index + 1][0] != stage):
                    points *= 2
            if not points:
                continue
            if DEFEND:
                scorers.add(path)
            if HANDICAP or RUNNING:
                totals[path] = totals.get(path, 0) + points
            table.setdefault(teams[place], {}).setdefault(path.partition("/")[2], []).append(totals[path] if RUNNING else points)
    if LATEST_FIRST:
        for members in table.values():
            for awards in members.values():
                awards.reverse()
    return table


# The generator of its calls.
INPUTS = (
    '`sprints` is a non-empty list of pairs of a stage number of at least 1, which never falls, and a list '
    "of riders, which may be empty or repeat a rider; a rider is 'team/name', with letters in any case in "
    'both parts; and `top` is a whole number of at least 1.'
)


def generate(rng, size):
    pool = ["red/al", "red/bo", "red/cy", "sky/di", "sky/ed"]
    sprints = []
    stage = 1
    for _ in range(size):
        riders = rng.sample(pool, rng.choice([1, 2, 3, 3, 4, 4]))
        if rng.random() < 0.1:
            riders.append(riders[0])
        sprints.append((stage, [path.title() if rng.random() < 0.06 else path for path in riders]))
        stage += rng.random() < 0.3
    return {"sprints": sprints, "top": rng.randint(3, 4)}


def generate_wide(rng, size):
    teams = rng.sample(["alpha", "bora", "lotto", "trek", "astana", "cofidis", "visma", "ineos"], rng.randint(1, 4))
    names = ["maria", "tom", "yusuf", "li", "christopher", "eve", "noor", "pavel", "zoe", "max"]
    pool = [rng.choice(teams) + "/" + rng.choice(names) for _ in range(rng.randint(4, 14))]
    most = min(len(pool), 1 + 90 // size)
    top = rng.choice([1, 2, 2, 5, 5, 6, 7, 8, 10, 20])
    sprints = []
    stage = rng.choice([1, 1, 4, 12])
    for _ in range(size):
        riders = rng.sample(pool, rng.randint(1, most)) if rng.random() < 0.95 else []
        if riders and rng.random() < 0.1:
            riders.insert(rng.randint(1, len(riders)), rng.choice(riders))
        sprints.append((stage, [rng.choice([path] * 25 + [path.title(), path.upper()]) for path in riders]))
        stage += rng.choice([0, 0, 0, 0, 1, 1, 2])
    return {"sprints": sprints, "top": top}
