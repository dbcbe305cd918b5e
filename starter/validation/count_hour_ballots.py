# A model wrote this function with switches, from examples/subjects.txt:58.
SUMMARY = (
    "Counts a club's `ballots` (member, ranked start hours) for a meeting hour, one by one. Valid hours "
    'run from `opening` up to `closing`, and only valid hours earn points. An hour repeated on a ballot '
    'keeps only its first place; its later entries are removed. Normally the hour in first place earns '
    '`depth` points, the next 1 less, and so on down to 0. Returns (hour, points) for the hours with '
    'points, by falling points.'
)
RULES = {
    'LATEST': (
        'Only the last ballot of each member is counted, at its own place in the order, even if it has no '
        'valid hour.'
    ),
    'SHORT': (
        'On a ballot with fewer distinct valid hours than `depth`, each ranked hour that would earn more than '
        '1 point earns 1 less. This comes after any doubling of points.'
    ),
    'NEIGHBOUR': (
        "The hour of the clock that follows a ballot's first valid hour earns 1 point, if it is valid and not "
        'on that ballot.'
    ),
    'BLOC': (
        "A ballot's first valid hour earns 1 point less, not below 0, if it was the first valid hour of the "
        'previous counted ballot as well. Ballots with no valid hour are passed over for this. The point is '
        'taken off after any other change to what the ballot gives that hour.'
    ),
    'CLAMP': 'Before repeats are removed from a ballot, each hour before `opening` is read as `opening`.',
    'MAJORITY': (
        'At the end, an hour that was the first valid hour on at least 2 counted ballots earns 2 more points.'
    ),
}
CHOICES = {
    'CLOSING_VALID': 'On: The hour `closing` itself is valid. Off: The hour `closing` itself is not valid.',
    'CLOSE_UP': (
        'On: Invalid hours are removed from a ballot, so that the hours ranked after them move up. Off: '
        "Invalid hours earn nothing but keep their place in a ballot's ranking."
    ),
    'EARLY': (
        'On: Of hours with equal points the earlier comes first. Off: Of hours with equal points the later '
        'comes first.'
    ),
    'FIRST_BONUS': (
        'On: The hour in first place on a ballot has its points doubled before any deduction. If an invalid '
        'hour keeps first place, nothing is doubled. Off: The points for first place on a ballot are not '
        'doubled.'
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
INPUTS = (
    '`ballots` is a non-empty list of pairs of a lower-case name, which may repeat, and a possibly empty '
    'list of hours from 0 to 23, which may repeat or lie outside `opening` to `closing`, `opening` and '
    '`closing` are hours from 0 to 23 with `opening` the lower, and `depth` is a whole number of at least '
    '1.'
)


def generate(rng, size):
    opening = rng.choice([9, 14, 17])
    closing = opening + rng.randint(3, 4)
    members = ["ann", "bo", "cy", "di", "ed", "flo", "gus", "hal", "ida", "jo"][:2 + size // 2]
    hours = list(range(opening - 1, closing + 2)) + [opening + 1] * 2
    ballots = [(rng.choice(members), [rng.choice(hours) for _ in range(rng.randint(1, 4))]) for _ in range(size)]
    return dict(ballots=ballots, opening=opening, closing=closing, depth=rng.randint(2, 3))


def generate_wide(rng, size):
    opening = rng.randint(0, 21)
    closing = min(23, opening + rng.choice([1, 2, 5, 6, 8, 10, 12]))
    depth = rng.choice([1, 2, 4, 4, 5, 6, 8, 10])
    pool = "maria tom yusuf li christopher eve noor pavel zoe margaret omar ines hugo priya sven wanda".split()
    members = rng.sample(pool, min(16, rng.randint(1 + size // 3, 2 + size)))
    hours = list(range(max(0, opening - 3), min(23, closing + 2) + 1))
    favourites = rng.sample(hours, 2) + [opening, closing]
    ballots = []
    for _ in range(size):
        ranking = rng.sample(hours, min(len(hours), rng.randint(0, depth + 2)))
        if rng.random() < 0.5:
            ranking.insert(0, rng.choice(favourites))
        ballots.append((rng.choice(members), ranking))
    return dict(ballots=ballots, opening=opening, closing=closing, depth=depth)
