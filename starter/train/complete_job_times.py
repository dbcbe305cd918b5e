# A model wrote this function with switches, from examples/subjects.txt:180.
SUMMARY = (
    "Completes a machine's list of `jobs` (product, minutes or None) and times it from minute 0. A duration "
    'of None is missing. A missing duration is filled from the durations given for that product in earlier '
    'jobs, or normally with `default` if there are none. Jobs run one after another. A job whose product '
    'differs from that of the job before it first waits for a changeover, normally of `changeover` minutes. '
    'Returns (product, start, end) for each job that is not dropped.'
)
RULES = {
    'SAME_PRODUCT': (
        'A job with an empty product takes the product of the nearest earlier job that has one, if there is '
        'any. This happens after any jobs are dropped, but before anything else.'
    ),
    'LOOK_AHEAD': (
        'If no earlier job gives a duration for its product, a missing duration takes the next one given '
        'for that product. `default` is used only if there is none.'
    ),
    'WARM': (
        'A job of the same product as the job before it runs 1 minute shorter, but at least 1 minute. '
        'Missing durations are still filled from the durations as given.'
    ),
    'KNOWN_SETUP': (
        'A changeover to a product that has run before takes half as long, rounded down, before any other '
        'change to it.'
    ),
    'PREPARE': (
        'A changeover is 1 minute shorter, not below 0, if the job before it actually ran longer than '
        '`default` minutes.'
    ),
    'CLEAN': (
        'In an unbroken series of jobs of one product, the third, fifth, seventh and so on each wait '
        'exactly 1 minute for cleaning before they run.'
    ),
}
CHOICES = {
    'LATEST': (
        'On: A missing duration takes the latest of the durations given earlier for its product. Off: A '
        'missing duration takes the first of the durations given earlier for its product.'
    ),
    'FIRST_SETUP': (
        'On: The first job waits for a full changeover before it runs. Off: The first job runs from minute '
        '0, without a changeover.'
    ),
    'ZERO_MISSING': (
        'On: A duration of 0 in `jobs` counts as missing, not as given. Off: A job with a duration of 0 in '
        '`jobs` is dropped before anything else.'
    ),
    'SHOW_SETUP': (
        "On: A job's start is shown as the end of the job before it, or 0 for the first job, so that it "
        "includes any waiting. Off: A job's start is shown as the minute it begins to run."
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
INPUTS = (
    '`jobs` is a non-empty list of pairs of a lower-case word, which may repeat or be empty, and either '
    'None or a whole number of at least 0, `changeover` is a whole number of at least 0, and `default` is a '
    'whole number of at least 1.'
)


def draw_jobs(rng, size, products, durations, blank_from):
    product, jobs = products[0], []
    for index in range(size):
        if rng.random() < 0.55:
            product = rng.choice(products)
        jobs.append(("" if index >= blank_from and rng.random() < 0.12 else product, rng.choice(durations)))
    return jobs


def generate(rng, size):
    products = rng.sample(["bolt", "nut", "pin", "cog"], rng.choice([2, 2, 3]))
    jobs = draw_jobs(rng, size, products, [None, None, None, None, 0, 1, 2, 3, 4, 5, 6, 7], 1)
    return dict(jobs=jobs, changeover=rng.randint(2, 5), default=rng.randint(2, 4))


def generate_wide(rng, size):
    products = ["washer", "bracket", "hinge", "spring", "gasket", "flange", "axle", "rivet", "crankshaft"]
    products = rng.sample(products, rng.randint(2, 3 + size // 10))
    default = rng.choice([1, 3, 5, 8, 10, 15, 30, 45, 90])
    durations = [None] * 5 + [0, 1, default, default + 1] + [rng.randint(2, 2 * default + 5) for _ in range(6)]
    changeover = rng.choice([0, 1, 3, 6, 7, 10, 15, 25, 60])
    return dict(jobs=draw_jobs(rng, size, products, durations, 0), changeover=changeover, default=default)
