# A model wrote this function with switches, from examples/subjects.txt:204.
SUMMARY = (
    'Labels each day of a habit tracker with its streak, which starts at 0. `amounts` gives what was done '
    'on each day, counted from 0, and `days_off` lists day numbers. Unless a rule says otherwise, each '
    "day's goal is `goal`, and a day whose amount meets the goal raises the streak by 1. A day that does "
    'not meet it leaves the streak alone if it is a day off, and otherwise is normally a miss that breaks '
    'the streak. Returns a label for each day, normally the streak after that day.'
)
RULES = {
    'CARRY': (
        "If a day's amount as given is above `goal` as given, half of the excess, rounded down, is added "
        "to the next day's amount."
    ),
    'EASY_START': 'The goal is 1 lower on a day that begins with a streak of 0.',
    'FREEZE': (
        'A day that raises the streak earns a freeze if the streak at the end of the day is even and '
        'above 2. At most one freeze is held. A day that would be a miss uses up a held freeze, is no '
        'miss and leaves the streak alone.'
    ),
    'LONG_BREAK': (
        'A day in `days_off` counts as an ordinary day for all purposes, its label included, if the day '
        'before is in `days_off` too and did not meet the goal.'
    ),
    'BONUS': (
        'A day that raises the streak raises it by 1 more if its amount as given is at least twice `goal` '
        'as given.'
    ),
    'REPAIR': (
        'Once per call, a day that raises the streak directly after a miss first restores the streak to '
        'what it was just before that miss. This one repair is used up even if that streak was 0.'
    ),
}
CHOICES = {
    'INCLUSIVE': 'On: An amount equal to the goal meets it. Off: Only an amount above the goal meets it.',
    'HALVE': 'On: A miss halves the streak, rounding down. Off: A miss sets the streak to 0.',
    'OFF_COUNTS': (
        'On: A day off that meets the goal raises the streak like any day. Off: A day off that meets the '
        'goal leaves the streak alone, and does not count as a day that raises it.'
    ),
    'SHOW_OFF': 'On: A day off is labelled with the streak like any day. Off: A day off is labelled None.',
}

from typing import Optional


def label_habit_streaks(amounts: list[int], days_off: list[int], goal: int) -> list[Optional[int]]:
    streak = 0
    labels = []
    if FREEZE:
        freeze = False
    if LONG_BREAK:
        rested = False
    if REPAIR:
        before_miss, repaired = None, False
    for day, amount in enumerate(amounts):
        if CARRY:
            if day:
                amount += max(0, amounts[day - 1] - goal) // 2
        needed = goal
        if EASY_START:
            if streak == 0:
                needed -= 1
        met = amount >= needed if INCLUSIVE else amount > needed
        off = day in days_off
        if LONG_BREAK:
            off, rested = off and not rested, off and not met
        missed = not met and not off
        if FREEZE:
            if missed and freeze:
                missed = freeze = False
        if (met if OFF_COUNTS else met and not off):
            if REPAIR:
                if before_miss is not None and not repaired:
                    streak, repaired = before_miss, True
            streak += 1
            if BONUS:
                if amounts[day] >= 2 * goal:
                    streak += 1
            if FREEZE:
                if streak > 2 and streak % 2 == 0:
                    freeze = True
        if REPAIR:
            before_miss = streak if missed else None
        if missed:
            streak = streak // 2 if HALVE else 0
        labels.append(streak if SHOW_OFF else None if off else streak)
    return labels


# The generator of its calls.
INPUTS = (
    '`amounts` is a non-empty list of whole numbers of at least 0, `days_off` is a possibly empty, rising '
    'list of distinct whole numbers of at least 0, which may lie beyond the end of `amounts`, and `goal` '
    'is a whole number of at least 1.'
)


def generate(rng, size):
    goal = rng.randint(3, 5)
    amounts = [rng.choice([0, 0, goal - 1, goal, goal + 1, goal + 1, goal + 2, 2 * goal]) for _ in range(size)]
    days_off = set()
    for _ in range(1 + size // 7):
        day = rng.randrange(size)
        days_off.update(range(day, day + rng.choice([1, 2, 2])))
    return dict(amounts=amounts, days_off=sorted(days_off), goal=goal)


def generate_wide(rng, size):
    goal = rng.choice([1, 2, rng.randint(3, 12), rng.randint(6, 20), 30, 45, 100, 8000])
    amounts = []
    for _ in range(size):
        low, high = rng.randint(0, goal), rng.randint(goal, 3 * goal)
        amounts.append(rng.choice([0, low, goal - 1, goal, goal + 1, goal + 2, 2 * goal, high, high]))
    days_off = set()
    for _ in range(rng.randint(0, 2 + size // 4)):
        day = rng.randrange(size + 1)
        days_off.update(range(day, day + rng.choice([1, 1, 2, 2, 3, 4])))
    return dict(amounts=amounts, days_off=sorted(days_off), goal=goal)
