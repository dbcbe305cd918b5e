# A model wrote this function with switches, from examples/subjects.txt:184.
SUMMARY = (
    "Summarises a car's service `records` (service, mileage), handled by rising mileage and in input order on "
    'ties. `intervals` maps each service to its interval. Records of other services, and records above the '
    "current mileage `current`, are ignored. A service's target starts at its interval. Each counted record "
    "normally sets the target to the record's mileage plus the interval. `slack` is a tolerance that matters "
    'only where a rule names it. Returns (service, number of counted records, target, whether it is due at '
    '`current`) for each service in `intervals`.'
)
RULES = {
    'DUPLICATE': "A record at most `slack` after its service's previous counted record is ignored.",
    'KEEP_RHYTHM': (
        "If a counted record is at most `slack` away from its service's target, on either side, the next "
        "target is counted from the old target and not from the record's mileage."
    ),
    'OVERDUE': (
        "A counted record more than `slack` after its service's target makes the next target lower by "
        '`slack`.'
    ),
    'WEAR': (
        "From a service's second counted record on, a record sets its own service's target with only half the "
        'interval, rounded up.'
    ),
    'INCLUDES': (
        'A counted record affects each service whose interval in `intervals` is shorter than that of its own '
        "service. The other service's target is raised to at least the record's mileage plus the other "
        "service's full interval. The record is not counted for the other service."
    ),
    'BUNDLE': 'If any service is due, every service whose target is at most `slack` above `current` is due.',
}
CHOICES = {
    'AT_TARGET': (
        'On: A service is due when `current` is at least its target. Off: A service is normally due only when '
        '`current` is above its target.'
    ),
    'BY_TARGET': (
        'On: The result is sorted by target, in the order of `intervals` on ties. Off: The result is in the '
        'order of `intervals`.'
    ),
    'TODAY_COUNTS': (
        'On: Records at exactly the mileage `current` are handled like earlier ones. Off: Records at exactly '
        'the mileage `current` are ignored.'
    ),
    'FOLD_CASE': (
        "On: A record's service is put in lower case before it is looked up. Off: A record's service is "
        'looked up as written.'
    ),
}

def summarise_services(records: list[tuple[str, int]], intervals: dict[str, int], current: int, slack: int) -> list[tuple[str, int, int, bool]]:
    targets = dict(intervals)
    done = {service: [] for service in intervals}
    for service, mileage in sorted(records, key=lambda record: record[1]):
        if FOLD_CASE:
            service = service.lower()
        if service not in intervals or (mileage > current if TODAY_COUNTS else mileage >= current):
            continue
        if DUPLICATE:
            if done[service] and mileage - done[service][-1] <= slack:
                continue
        base, interval = mileage, intervals[service]
        if KEEP_RHYTHM:
            if abs(mileage - targets[service]) <= slack:
                base = targets[service]
        if OVERDUE:
            if mileage > targets[service] + slack:
                base -= slack
        if WEAR:
            if done[service]:
                interval = (interval + 1) // 2
        targets[service] = base + interval
        done[service].append(mileage)
        if INCLUDES:
            for other, shorter in intervals.items():
                if shorter < intervals[service]:
                    targets[other] = max(targets[other], mileage + shorter)
    due = {service for service, target in targets.items() if (current >= target if AT_TARGET else current > target)}
    if BUNDLE:
        if due:
            due |= {service for service, target in targets.items() if target <= current + slack}
    rows = [(service, len(done[service]), target, service in due) for service, target in targets.items()]
    return sorted(rows, key=lambda row: row[2]) if BY_TARGET else rows


# The generator of its calls.
INPUTS = (
    '`records` is a non-empty list, in any order, of pairs of a word in any case and a mileage of at least 0, '
    '`intervals` is a non-empty dict from lower-case words to whole numbers of at least 1, and `current` and '
    '`slack` are whole numbers of at least 0.'
)


def generate(rng, size):
    services = rng.sample(["oil", "tyres", "brakes", "belt", "filter"], rng.randint(3, 4))
    intervals = {service: rng.choice([6, 8, 8, 10, 12]) for service in services}
    records, mileage = [], rng.randint(4, 9)
    for _ in range(size):
        mileage += rng.choice([0, 1, 2, 3, 4, 6])
        service = rng.choice(list(intervals) * 3 + ["wash"])
        records.append((service.capitalize() if rng.random() < 0.1 else service, mileage))
    if rng.random() < 0.2:
        rng.shuffle(records)
    current = mileage + rng.choice([-1, 0, 0, 2, 3, 4, 5, 6])
    return dict(records=records, intervals=intervals, current=current, slack=rng.randint(2, 3))


def generate_wide(rng, size):
    pool = "oil tyres coolant battery wipers clutch alignment plugs transmission exhaust".split()
    services = rng.sample(pool, rng.choice([1, 2, 3, 4, 5, 6, 8]))
    unit = rng.choice([1, 1, 3, 10, 250, 1000])
    intervals = {service: unit * rng.choice([1, 3, 5, 6, 8, 8, 12, 15, 20]) for service in services}
    records, mileage = [], unit * rng.randint(0, 9)
    for _ in range(size):
        service = rng.choice(services * 3 + services[:1] * 3 + [rng.choice(pool)])
        records.append((rng.choice([service] * 10 + [service.title(), service.upper()]), mileage))
        mileage += unit * rng.choice([0, 1, 2, 3, 4, 6]) + rng.choice([0, 0, 0, rng.randrange(unit)])
    last, service = records[-1][1], records[-1][0].lower()
    current = last + rng.choice([-unit, 0, 0, 2 * unit, 5 * unit] + [intervals.get(service, unit)] * 2)
    if rng.random() < 0.06:
        current = rng.randint(0, 1) * rng.randint(1, 3)
    if rng.random() < 0.3:
        rng.shuffle(records)
    return dict(records=records, intervals=intervals, current=max(0, current), slack=unit * rng.randint(0, 5))
