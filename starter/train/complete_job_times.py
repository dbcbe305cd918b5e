# A model wrote this function with switches, from examples/subjects.txt:180.
SUMMARY = (
    "Completes a machine's job list (product, minutes or None) and times it from minute 0. A missing "
    'duration is filled from the durations given for that product in earlier jobs, or with default if '
    'there are none. Jobs run one after another, and a changeover of changeover minutes comes before a '
    'job whose product differs from that of the job before it. Returns (product, start, end) for each '
    'job.'
)
RULES = {
    'SAME_PRODUCT': (
        'After any dropping of jobs but before all else, a job with an empty product gets the product, as '
        'filled in, of the job before it, if there is one.'
    ),
    'LOOK_AHEAD': (
        'A missing duration with no earlier given one for its product takes the next one given for that '
        'product, if any, in place of default.'
    ),
    'WARM': (
        'A job of the same product as the job before it runs 1 minute shorter, but at least 1; fills still '
        'use its given duration.'
    ),
    'KNOWN_SETUP': (
        'A changeover to a product that has run before takes half as long, rounded down, before any other '
        'change to it.'
    ),
    'PREPARE': (
        'A changeover is 1 minute shorter, not below 0, if the job before it actually ran longer than '
        'default.'
    ),
    'CLEAN': (
        'After 2 jobs of one product in a row, a further one waits exactly 1 minute for cleaning, and then '
        'counts as the first of a new row for this rule only.'
    ),
}
CHOICES = {
    'LATEST': (
        'On: A fill takes the latest of the earlier given durations. Off: A fill takes the first of the '
        'earlier given durations.'
    ),
    'FIRST_SETUP': (
        'On: The first job also has a full changeover before it. Off: The first job starts at minute 0.'
    ),
    'ZERO_MISSING': (
        'On: A given duration of 0 counts as missing. Off: A job with a given duration of 0 is dropped at '
        'the very start.'
    ),
    'SHOW_SETUP': (
        "On: A job's start is shown as the end of the job before it, or 0, so that it includes any waiting. "
        "Off: A job's start is shown as the minute it begins to run."
    ),
}

from typing import Optional


def complete_job_times(jobs: list[tuple[str, Optional[int]]], changeover: int, default: int) -> list[tuple[str, int, int]]:
    jobs = [(product, minutes or None) for product, minutes in jobs] if ZERO_MISSING else [job for job in jobs if job[1] != 0]
    if SAME_PRODUCT:
        for i in range(1, len(jobs)):
            jobs[i] = (jobs[i][0] or jobs[i - 1][0], jobs[i][1])
    timed = []
    clock = 0
    if PREPARE:
        ran = 0
    if CLEAN:
        row = 0
    for index, (product, minutes) in enumerate(jobs):
        if minutes is None:
            known = [given for other, given in jobs[:index] if other == product and given]
            if LOOK_AHEAD:
                known = known or [given for other, given in jobs[index:] if other == product and given][:1]
            minutes = (known or [default])[-1 if LATEST else 0]
        same = index > 0 and jobs[index - 1][0] == product
        wait = 0 if same else changeover
        if not FIRST_SETUP:
            if index == 0:
                wait = 0
        if WARM:
            if same:
                minutes = max(1, minutes - 1)
        if KNOWN_SETUP:
            if any(other == product for other, _ in jobs[:index]):
                wait //= 2
        if PREPARE:
            if ran > default:
                wait = max(0, wait - 1)
            ran = minutes
        if CLEAN:
            row = row + 1 if same else 1
            if row > 2:
                wait, row = 1, 1
        timed.append((product, clock if SHOW_SETUP else clock + wait, clock + wait + minutes))
        clock += wait + minutes
    return timed


# The generator of its calls.
def generate(rng, size):
    products = rng.sample(["bolt", "nut", "pin", "cog"], rng.choice([2, 2, 3]))
    product, jobs = products[0], []
    for _ in range(size):
        if rng.random() < 0.55:
            product = rng.choice(products)
        jobs.append(("" if jobs and rng.random() < 0.12 else product, rng.choice([None, None, None, None, 0, 1, 2, 3, 4, 5, 6, 7])))
    return dict(jobs=jobs, changeover=rng.randint(2, 5), default=rng.randint(2, 4))
