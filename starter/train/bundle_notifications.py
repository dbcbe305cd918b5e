# A model wrote this function with switches, from examples/subjects.txt:147.
SUMMARY = (
    'Matches notifications (app, hour), sorted by hour with input order on ties, with quiet periods '
    "(start, end). A notification in a quiet period is held and delivered at that period's end, and any "
    'other at its own hour. Notifications with the same delivery hour form a bundle. Returns the '
    'bundles as (delivery hour, at most limit of its apps in order of adding), by rising hour.'
)
RULES = {
    'CHAIN': (
        'A held notification whose delivery hour lies in a quiet period that ends later is moved once more, '
        'to the latest end among such periods.'
    ),
    'INSIST': (
        "A notification is delivered at its own hour and does not count as held if the same app's previous "
        'notification came at most 1 hour before it and was held, even if that one was not added to its '
        'bundle.'
    ),
    'ONCE': (
        'An app is not added again to a bundle that already holds it, shown or not; this is checked after '
        'all moves.'
    ),
    'OVERFLOW': (
        'A held notification whose bundle already has at least limit entries is delivered 1 hour later, '
        'once, after all other moves and even if the bundle holds its app.'
    ),
    'SPACING': (
        'A notification outside all quiet periods is delivered 1 hour later, without counting as held, if a '
        'bundle already exists for the hour before its own.'
    ),
    'FIRST_FREE': (
        'The first notification of the call that falls in a quiet period is delivered at its own hour and '
        'does not count as held.'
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
        'On: A finished bundle shows only its last limit apps. Off: A finished bundle shows only its first '
        'limit apps.'
    ),
    'SORTED': (
        'On: The apps shown in a bundle are finally sorted by name. Off: The apps shown in a bundle are not '
        'sorted.'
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
def generate(rng, size):
    apps = rng.sample(["mail", "chat", "news", "bank", "maps"], 4)
    start = rng.randint(2, 4)
    quiet = [(start, start + rng.randint(3, 5)), (start + rng.randint(1, 3), start + rng.randint(4, 7))]
    if rng.random() < 0.3:
        quiet.reverse()
    notifications = [(rng.choice(apps), rng.randint(start - 1, start + 4 + size // 4)) for _ in range(size)]
    return dict(notifications=notifications, quiet=quiet, limit=rng.choice([2, 2, 3]))
