# A model wrote this function with switches, from examples/subjects.txt:51.
SUMMARY = (
    "Turns a timesheet into an overtime sheet, character by character. A digit is a day's hours, '/' "
    "ends a week, and all characters other than digits are copied. A day's overtime is its hours above "
    "the day's limit, which is daily. Each day is written as its overtime, cut at the end to at most 9. "
    "Each '/' gets the sum of its week's overtime digits; a last week without '/' gets none. The day "
    'before a day is the previous digit, even in another week.'
)
RULES = {
    'WEEKLY': (
        'After 2 days of a week have had hours above their limit, even if these paid off owed hours, each '
        'later day of that week has its limit halved, rounded up, before any other change to it.'
    ),
    'MAKE_UP': (
        "Before any doubling, a day's overtime first pays off the hours owed from earlier days of the same "
        'week. Only then are its own actual hours below daily added to what is owed, even if it was above a '
        'lowered limit, so a day never pays off its own. A day of 0 hours owes nothing.'
    ),
    'TIRED': (
        "A day's limit is 1 lower, not below 0, if the day before it had hours above its own limit, even if "
        'these paid off owed hours.'
    ),
    'RESTED': 'A day\'s limit is 1 higher if the day before it had 0 hours.',
    'DOUBLE': 'Each of a day\'s overtime hours beyond the first 2 counts twice.',
    'DITTO': (
        "A day with overtime whose final overtime digit equals that of the day before it is written as '=', "
        "even after another '='; it still counts in the week's sum."
    ),
}
CHOICES = {
    'DOT': (
        "On: A worked day without overtime is written as '.'. Off: A worked day without overtime is written "
        "as '0'."
    ),
    'DASH': 'On: A day of 0 hours is written as \'-\'. Off: A day of 0 hours is written as \'_\'.',
    'TOTAL_FIRST': (
        "On: The sum of the week's overtime digits is written in round brackets before the '/' that ends "
        "it. Off: The sum of the week's overtime digits is written in round brackets after the '/' that "
        'ends it.'
    ),
    'GRACE': (
        'On: A day just 1 hour above its limit has no overtime and does not count as above its limit. Off: '
        'A day just 1 hour above its limit has that hour as overtime.'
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
def generate(rng, size):
    daily = rng.randint(4, 6)
    chars, days = [], 0
    for _ in range(size):
        if days >= 5 or (days >= 2 and rng.random() < 0.3):
            chars.append("/")
            days = 0
        else:
            chars.append(str(rng.choice([0, 0, daily - 2, daily - 1, daily, daily + 1, daily + 2, daily + 2, daily + 3, 9])))
            days += 1
    return dict(sheet="".join(chars), daily=daily)
