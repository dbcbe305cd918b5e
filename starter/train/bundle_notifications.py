# A model wrote this function with switches, from examples/subjects.txt:147.
SUMMARY = (
    'Bundles `notifications` (app, hour), given the `quiet` periods (start, end). The notifications are '
    'handled by rising hour, in input order on ties. Unless a rule says otherwise, one that falls in a '
    "quiet period is held and delivered at that period's end, and any other is delivered at its own hour. "
    'Each normally adds its app to the bundle of its delivery hour. Returns the bundles by rising hour as '
    '(delivery hour, apps), each showing at most `limit` of its apps.'
)
RULES = {
    'CHAIN': (
        'If the end of the period that holds a notification lies in other quiet periods, its delivery is '
        'moved to the latest end among those. This is done only once per notification.'
    ),
    'INSIST': (
        "A notification is delivered at its own hour, even in a quiet period, if the same app's previous "
        'notification came at most 1 hour before it and was held. It then does not count as held. The '
        'previous notification counts even if it was not added to a bundle.'
    ),
    'ONCE': (
        'An app is not added to a bundle that already holds it, whether or not the result shows it there. '
        'This is checked after the delivery hour is finally settled.'
    ),
    'OVERFLOW': (
        'A held notification is delivered 1 hour later if its bundle already has at least `limit` entries, '
        'even if its app is among them. This is done only once per notification, after any other change of '
        'its delivery hour.'
    ),
    'SPACING': (
        'A notification outside all quiet periods is delivered 1 hour later if a bundle already exists for '
        'the hour before its own. This does not count as being held.'
    ),
    'FIRST_FREE': (
        'The first notification handled that falls in a quiet period is delivered at its own hour and does '
        'not count as held.'
    ),
}
CHOICES = {
    'AT_START': (
        'On: A quiet period includes its start hour, but not its end. Off: A quiet period includes neither '
        'its start hour nor its end.'
    ),
    'LATEST': (
        "On: Of several quiet periods that include a notification's own hour, the one that starts latest "
        'gives the delivery hour, the first listed on a tie. Off: Of several quiet periods that include a '
        "notification's own hour, the first listed gives the delivery hour, whatever their starts and ends."
    ),
    'KEEP_NEWEST': (
        'On: A bundle shows only the last `limit` apps that were added to it. Off: A bundle shows only the '
        'first `limit` apps that were added to it.'
    ),
    'SORTED': (
        'On: As the last step, the apps shown in a bundle are sorted by name. Off: The apps shown in a bundle '
        'are in the order in which they were added.'
    ),
}

def bundle_notifications(notifications: list[tuple[str, int]], quiet: list[tuple[int, int]], limit: int) -> list[tuple[int, list[str]]]:
    periods = sorted(quiet, key=lambda period: -period[0]) if LATEST else quiet
    bundles = {}
    if INSIST:
        held_at = {}
    if FIRST_FREE:
        used = False
    for app, hour in sorted(notifications, key=lambda notification: notification[1]):
        ends = [end for start, end in periods if (start <= hour < end if AT_START else start < hour < end)]
        delivery = ends[0] if ends else hour
        if FIRST_FREE:
            if ends and not used:
                delivery, used = hour, True
        if INSIST:
            if app in held_at and hour - held_at.pop(app) <= 1:
                delivery = hour
            if delivery > hour:
                held_at[app] = hour
        if CHAIN:
            if delivery > hour:
                delivery = max((end for start, end in periods if (start <= delivery < end if AT_START else start < delivery < end)), default=delivery)
        if OVERFLOW:
            if delivery > hour and len(bundles.get(delivery, [])) >= limit:
                delivery += 1
        if SPACING:
            if not ends and hour - 1 in bundles:
                delivery = hour + 1
        if ONCE:
            if app in bundles.get(delivery, []):
                continue
        bundles.setdefault(delivery, []).append(app)
    shown = [(hour, apps[-limit:] if KEEP_NEWEST else apps[:limit]) for hour, apps in sorted(bundles.items())]
    return [(hour, sorted(apps)) for hour, apps in shown] if SORTED else shown


# The generator of its calls.
INPUTS = (
    '`notifications` is a non-empty, unsorted list of pairs of a lower-case word and an hour, repeats '
    'allowed; `quiet` is a possibly empty, unsorted list of pairs of hours, start below end, which may '
    'overlap; hours are whole numbers of at least 0 that run on past 24; `limit` is a whole number of at '
    'least 1.'
)


def generate(rng, size):
    apps = rng.sample(["mail", "chat", "news", "bank", "maps"], 4)
    start = rng.randint(2, 4)
    quiet = [(start, start + rng.randint(3, 5)), (start + rng.randint(1, 3), start + rng.randint(4, 7))]
    if rng.random() < 0.3:
        quiet.reverse()
    notifications = [(rng.choice(apps), rng.randint(start - 1, start + 4 + size // 4)) for _ in range(size)]
    return dict(notifications=notifications, quiet=quiet, limit=rng.choice([2, 2, 3]))


def generate_wide(rng, size):
    pool = ["calendar", "weather", "photos", "music", "fitness", "messenger", "taxi", "shop", "podcasts", "notes"]
    apps = rng.sample(pool, rng.randint(3, 10))
    first = rng.choice([0, 0, 7, 12, 20, 44])
    start, quiet = first + rng.randint(0, 2), []
    for _ in range(rng.choice([0, 1, 2, 2, 3, 3, 4, 5])):
        quiet.append((start, start + rng.choice([1, 2, 3, 4, 6, 8, 10])))
        start = rng.randint(start, quiet[-1][1] + 2)
    rng.shuffle(quiet)
    hours = [*range(first, start + 5), *[hour for period in quiet[:1] for hour in range(*period)] * 3]
    notifications = [(rng.choice(apps), rng.choice(hours)) for _ in range(size)]
    return dict(notifications=notifications, quiet=quiet, limit=rng.randint(1, 3 + size // 5))
