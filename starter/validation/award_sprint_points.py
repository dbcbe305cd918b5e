# A model wrote this function with switches, from examples/subjects.txt:118.
SUMMARY = (
    'Awards the points of a cycling race. sprints lists, in race order, (stage, riders in finishing '
    "order); a rider is a path 'team/name', and only a rider's first mention in a sprint counts. In "
    'each sprint the first rider placed is due top points and each further one 1 less, but not below 0. '
    "Returns nested dicts: team, then name, then the list of that rider's positive awards in race "
    'order. Riders and teams without a positive award are left out.'
)
RULES = {
    'ONE_PER_TEAM': (
        'A rider whose team already has 2 riders ahead of them in the sprint is due nothing, but still '
        'takes up their place and still counts as a team-mate.'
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
        'A rider who alone had the highest positive total of awards, over all stages, before the sprint '
        'gets 1 less, not below 0, after all extras and before any doubling.'
    ),
    'ROLL_OVER': (
        "If a sprint has fewer than top distinct riders, the next sprint's first place, and so each further "
        'place, is worth 1 more; this never adds up.'
    ),
    'FINALE': (
        "In a sprint that is the last of the race or is followed by one of another stage, the first rider's "
        'award is doubled at the very end.'
    ),
}
CHOICES = {
    'STAGE_RESET': (
        'On: When the stage differs from that of the sprint before, every rider who has awards first gets a '
        '0 appended to their list as a divider. Off: Nothing marks a change of stage in the lists.'
    ),
    'LATEST_FIRST': 'On: Each finished list is reversed. Off: Each list stays in race order.',
    'RUNNING': 'On: An award is recorded as the rider\'s total so far. Off: An award is recorded on its own.',
    'IGNORE_CASE': (
        'On: Paths are put in lower case before anything else. Off: Paths keep their case, and case '
        'matters.'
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
