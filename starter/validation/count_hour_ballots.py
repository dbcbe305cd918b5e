# A model wrote this function with switches, from examples/subjects.txt:58.
SUMMARY = (
    "Counts a club's ballots (member, ranked start hours) for a meeting hour, one by one. Only hours "
    'from opening to closing are valid; the first ranked hour earns depth points, the next 1 less, and '
    'so on down to 0, and a repeated hour counts only at its first place, the later ones being removed. '
    'Returns (hour, points) for the hours with points, by falling points.'
)
RULES = {
    'LATEST': (
        'Only the last ballot of each member is counted, at its own place in the order, even if it has no '
        'valid hour.'
    ),
    'SHORT': (
        'On a ballot with fewer distinct valid hours than depth, each ranked hour that earns more than 1 '
        'point, after any doubling, earns 1 less.'
    ),
    'NEIGHBOUR': (
        "The hour after a ballot's first valid hour earns 1 point, if it is valid and not on that ballot."
    ),
    'BLOC': (
        "A ballot's first valid hour earns 1 point less, after any other change and not below 0, if it is "
        'also the first valid hour of the latest counted ballot that had one.'
    ),
    'CLAMP': 'Before repeats are removed, an hour before opening is read as opening.',
    'MAJORITY': (
        'At the end, an hour that was the first valid hour on at least 2 counted ballots earns 2 more '
        'points.'
    ),
}
CHOICES = {
    'CLOSING_VALID': 'On: The closing hour itself is valid. Off: Only hours before closing are valid.',
    'CLOSE_UP': (
        'On: Invalid hours are removed, so that later ones move up. Off: Invalid hours earn nothing but '
        'keep their place in the ranking.'
    ),
    'EARLY': (
        'On: Of hours with equal points the earlier comes first. Off: Of hours with equal points the later '
        'comes first.'
    ),
    'FIRST_BONUS': (
        'On: The hour in first place on a ballot has its points doubled before any deduction; if an invalid '
        'hour keeps first place, nothing is doubled. Off: No points are doubled.'
    ),
}

def count_hour_ballots(ballots: list[tuple[str, list[int]]], opening: int, closing: int, depth: int) -> list[tuple[int, int]]:
    valid = range(opening, closing + 1 if CLOSING_VALID else closing)
    points = dict.fromkeys(valid, 0)
    if LATEST:
        ballots = [ballot for index, ballot in enumerate(ballots) if all(later[0] != ballot[0] for later in ballots[index + 1:])]
    if BLOC or MAJORITY:
        firsts = []
    for _, hours in ballots:
        if CLAMP:
            hours = [max(hour, opening) for hour in hours]
        hours = list(dict.fromkeys(hours))
        counted = [hour for hour in hours if hour in valid]
        for hour in counted:
            place = counted.index(hour) if CLOSE_UP else hours.index(hour)
            earned = max(0, depth - place)
            if FIRST_BONUS:
                if place == 0:
                    earned *= 2
            if SHORT:
                if len(counted) < depth and earned > 1:
                    earned -= 1
            if BLOC:
                if hour == counted[0] and firsts[-1:] == [hour]:
                    earned = max(0, earned - 1)
            points[hour] += earned
        if NEIGHBOUR:
            if counted and counted[0] + 1 in valid and counted[0] + 1 not in counted:
                points[counted[0] + 1] += 1
        if BLOC or MAJORITY:
            firsts += counted[:1]
    if MAJORITY:
        for hour in valid:
            if firsts.count(hour) >= 2:
                points[hour] += 2
    return sorted(((hour, total) for hour, total in points.items() if total), key=lambda entry: (-entry[1], entry[0] if EARLY else -entry[0]))


# The generator of its calls.
def generate(rng, size):
    opening = rng.choice([9, 14, 17])
    closing = opening + rng.randint(3, 4)
    members = ["ann", "bo", "cy", "di", "ed", "flo", "gus", "hal", "ida", "jo"][:2 + size // 2]
    hours = list(range(opening - 1, closing + 2)) + [opening + 1] * 2
    ballots = [(rng.choice(members), [rng.choice(hours) for _ in range(rng.randint(1, 4))]) for _ in range(size)]
    return dict(ballots=ballots, opening=opening, closing=closing, depth=rng.randint(2, 3))
