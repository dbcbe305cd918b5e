# A model wrote this function with switches, from examples/subjects.txt:86.
SUMMARY = (
    'Labels the `shifts` (nurse, day, kind) of a rota. Shifts are checked by day, in input order on '
    "ties. A shift's load is 1, plus any extras, plus what is carried over from the nurse's previously "
    "checked shift. Normally that shift's whole load is carried over if it was on the same day or the "
    "day before, and otherwise nothing is. A shift is normally 'over' if its load breaks `limit`. It is "
    "'alone' if it is a night without the company of another nurse that day, anywhere in the rota. It is "
    "'ok' if it is neither. Returns (nurse, load, label) for each shift."
)
RULES = {
    'NIGHT_DOUBLE': 'A night shift adds 1 extra to its load.',
    'SHORT_BREAK': (
        "If a nurse's previously checked shift was exactly 2 days earlier, its load less 1 is carried over."
    ),
    'TURNAROUND': (
        "A 'day' shift is 'over' whatever its load if the nurse's previously checked shift was a night on "
        'the day before.'
    ),
    'RELIEF': "A shift that is 'over' carries over no load to the nurse's next shift, whatever else applies.",
    'COVER': (
        "A shift adds 1 extra to its load if another nurse's shift on the same day was checked earlier and "
        "is 'over'."
    ),
    'GRACE': (
        "The first shift of each nurse that would be 'over', for any reason, is treated as not 'over'. This "
        'holds for its label and for its effects on later shifts. Its load is unchanged.'
    ),
}
CHOICES = {
    'AT_LIMIT': 'On: A load equal to `limit` or above breaks it. Off: Only a load above `limit` breaks it.',
    'INPUT_ORDER': 'On: The results are in input order. Off: The results are in the order checked.',
    'ALONE_WINS': (
        "On: A shift that is both 'over' and 'alone' is labelled 'alone', but still counts as 'over' for "
        "later shifts. Off: A shift that is both 'over' and 'alone' is labelled 'over'."
    ),
    'ANY_COMPANY': (
        'On: Any shift of another nurse that day, even a day shift, keeps a night from being alone. Off: '
        "Only another nurse's night that day keeps a night from being alone."
    ),
}

from typing import Literal


def label_shifts(shifts: list[tuple[str, int, Literal["day", "night"]]], limit: int) -> list[tuple[str, int, str]]:
    latest = {}
    results = {}
    if TURNAROUND:
        last_kind = {}
    if COVER:
        breaches = []
    if GRACE:
        excused = set()
    for index, (nurse, day, kind) in sorted(enumerate(shifts), key=lambda item: item[1][1]):
        last_day, carried = latest.get(nurse, (day, 0))
        load = 1 + carried if day - last_day <= 1 else 1
        if SHORT_BREAK:
            if day - last_day == 2:
                load += max(0, carried - 1)
        if NIGHT_DOUBLE:
            if kind == "night":
                load += 1
        if COVER:
            if any(other != nurse and when == day for other, when in breaches):
                load += 1
        over = load >= limit if AT_LIMIT else load > limit
        if TURNAROUND:
            if kind == "day" and day - last_day == 1 and last_kind.get(nurse) == "night":
                over = True
            last_kind[nurse] = kind
        if GRACE:
            if over and nurse not in excused:
                excused.add(nurse)
                over = False
        latest[nurse] = (day, load)
        if RELIEF:
            if over:
                latest[nurse] = (day, 0)
        if COVER:
            if over:
                breaches.append((nurse, day))
        company = [sort for other, when, sort in shifts if other != nurse and when == day]
        alone = kind == "night" and (not company if ANY_COMPANY else "night" not in company)
        if ALONE_WINS:
            label = "alone" if alone else "over" if over else "ok"
        else:
            label = "over" if over else "alone" if alone else "ok"
        results[index] = (nurse, load, label)
    return [results[index] for index in sorted(results)] if INPUT_ORDER else list(results.values())


# The generator of its calls.
INPUTS = (
    '`shifts` is a non-empty list, in any order, of triples of a capitalised name, a whole number of at '
    "least 1 and 'day' or 'night', where a name may occur more than once with the same number, and "
    '`limit` is a whole number of at least 1.'
)


def generate(rng, size):
    nurses = ["Ann", "Bo", "Cy"][:rng.choice([2, 2, 3])]
    days = size // 2 + 2
    slots = rng.sample([(nurse, day) for nurse in nurses for day in range(1, days + 1)], size)
    if size > 2 and rng.random() < 0.2:
        slots[-1] = slots[0]
    shifts = [(nurse, day, rng.choice(["day", "night"])) for nurse, day in slots]
    return {"shifts": shifts, "limit": rng.choice([2, 2, 3])}


def generate_wide(rng, size):
    names = ["Maria", "Tom", "Yusuf", "Li", "Christopher", "Eve", "Noor", "Pavel", "Zoe", "Amara"]
    nurses = rng.sample(names, rng.randint(1, 2 + size // 7))
    start = rng.choice([1, rng.randint(2, 28), rng.randint(29, 340)])
    days = {nurse: start + rng.randint(0, 1) for nurse in nurses}
    shifts = []
    for _ in range(size):
        nurse = rng.choice(nurses)
        shifts.append((nurse, days[nurse], rng.choice(["day", "night"])))
        days[nurse] += rng.choice([1] * 10 + [0, 2, 2, 2, 3, 5])
    if rng.random() < 0.6:
        rng.shuffle(shifts)
    return {"shifts": shifts, "limit": rng.randint(1, 3 + min(7, size // len(nurses) * 2 // 3))}
