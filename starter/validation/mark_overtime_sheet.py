# A model wrote this function with switches, from examples/subjects.txt:51.
SUMMARY = (
    "Turns the timesheet `sheet` into an overtime sheet, character by character. A digit is a day's "
    "hours, '/' ends a week, and all characters other than digits are copied. A day's overtime is "
    "normally its hours above its limit, and the limit is normally `daily`. As the last step, a day's "
    'overtime is cut to at most 9. A day with overtime is normally written as that digit, and any other '
    "day as one character too. Each '/' gets the sum of its week's overtime, and a last week without '/' "
    'gets none. The day before a day is the previous digit, even in another week.'
)
RULES = {
    'WEEKLY': (
        'Once 2 days of a week have had hours above their limit, each later day of that week has its limit '
        'halved, rounded up. This comes before any other change to the limit. A day counts even if another '
        'rule uses up its overtime.'
    ),
    'MAKE_UP': (
        'A day with more than 0 hours but fewer than `daily` owes the difference, whatever its limit. A '
        "day's overtime first pays off what earlier days of the same week still owe, and only the rest "
        'counts as overtime from there on. A day never pays off what it owes itself.'
    ),
    'TIRED': (
        "A day's limit is 1 lower, but not below 0, if the day before it had hours above its own limit. That "
        'day counts even if another rule uses up its overtime.'
    ),
    'RESTED': "A day's limit is 1 higher if the day before it had 0 hours.",
    'DOUBLE': "Just before the cut to 9, each of a day's overtime hours beyond the first 2 counts twice.",
    'DITTO': (
        "A day whose final overtime is above 0 and equals that of the day before it is written as '=', even "
        "after another '='. Its overtime still counts in the week's sum."
    ),
}
CHOICES = {
    'DOT': (
        "On: A day with more than 0 hours whose final overtime is 0 is written as '.'. Off: A day with more "
        "than 0 hours whose final overtime is 0 is written as '0'."
    ),
    'DASH': "On: A day of 0 hours is written as '-'. Off: A day of 0 hours is written as '_'.",
    'TOTAL_FIRST': (
        "On: A week's sum is written in round brackets before the '/' that ends the week. Off: A week's sum "
        "is written in round brackets after the '/' that ends the week."
    ),
    'GRACE': (
        'On: A day just 1 hour above its limit has no overtime and does not count as above its limit. Off: A '
        'day just 1 hour above its limit has that hour as overtime.'
    ),
}

def mark_overtime_sheet(sheet: str, daily: int) -> str:
    marked = ""
    total = 0
    if WEEKLY:
        long_days = 0
    if MAKE_UP:
        owed = 0
    if TIRED:
        tired = False
    if RESTED:
        rested = False
    if DITTO:
        previous = 0
    for char in sheet:
        if char == "/":
            marked += f"({total})/" if TOTAL_FIRST else f"/({total})"
            total = 0
            if WEEKLY:
                long_days = 0
            if MAKE_UP:
                owed = 0
            continue
        if not char.isdecimal():
            marked += char
            continue
        hours = int(char)
        limit = daily
        if WEEKLY:
            if long_days >= 2:
                limit = (limit + 1) // 2
        if TIRED:
            if tired:
                limit = max(0, limit - 1)
        if RESTED:
            if rested:
                limit += 1
            rested = char == "0"
        overtime = max(0, hours - limit)
        if GRACE:
            if overtime == 1:
                overtime = 0
        if TIRED:
            tired = overtime > 0
        if WEEKLY:
            long_days += overtime > 0
        if MAKE_UP:
            repaid = min(owed, overtime)
            overtime -= repaid
            owed -= repaid
            if hours:
                owed += max(0, daily - hours)
        if DOUBLE:
            overtime += max(0, overtime - 2)
        overtime = min(9, overtime)
        total += overtime
        sign = str(overtime)
        if char == "0":
            sign = "-" if DASH else "_"
        elif not overtime:
            sign = "." if DOT else "0"
        if DITTO:
            if overtime and overtime == previous:
                sign = "="
            previous = overtime
        marked += sign
    return marked


# The generator of its calls.
INPUTS = (
    '`sheet` is a non-empty text of groups of 1 to 7 characters, each a digit or now and then a capital '
    "letter, with '/' or '/ ' between the groups and perhaps '/' after the last, and `daily` is a whole "
    'number from 1 to 9.'
)


def generate(rng, size):
    daily = rng.randint(4, 6)
    chars, days = [], 0
    for _ in range(size):
        if days >= 5 or (days >= 2 and rng.random() < 0.3):
            chars.append("/")
            days = 0
        else:
            hours = rng.choice([0, 0, daily - 2, daily - 1, daily, daily + 1, daily + 2, daily + 2, daily + 3, 9])
            chars.append(str(hours))
            days += 1
    return dict(sheet="".join(chars), daily=daily)


def generate_wide(rng, size):
    daily = rng.choice([1, 2, 3, 3, 4, 5, 6, 7, 7, 8, 8, 9])
    usual = [0, daily - 1, daily, daily + 1, daily + 2, daily + 2, daily + 3]
    weeks = []
    while size > 0:
        week = ""
        for _ in range(min(size, rng.choice([1, 3, 4, 5, 5, 6, 7, 7]))):
            hours = min(9, rng.choice(usual)) if rng.random() < 0.7 else rng.randint(0, 9)
            week += rng.choice("HSVT") if rng.random() < 0.05 else str(hours)
        weeks.append(week)
        size -= len(week)
    return dict(sheet=rng.choice(["/", "/", "/", "/ "]).join(weeks) + rng.choice(["/", ""]), daily=daily)
