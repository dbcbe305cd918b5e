# A model wrote this function with switches, from examples/subjects.txt:184.
SUMMARY = (
    "Summarises a car's service records (service, mileage), handled by rising mileage and in input "
    'order on ties. Records of services that are not in intervals, and records above the current '
    "mileage, are ignored. A service's target starts at its interval, and each record sets it to the "
    "record's mileage plus the interval. Returns (service, number of counted records, target, whether "
    'it is due at the current mileage) for each service in intervals.'
)
RULES = {
    'DUPLICATE': 'A record at most slack after the service\'s previous counted record is ignored.',
    'KEEP_RHYTHM': (
        "A record within slack of the service's target, on either side, has the next target counted from "
        'that target instead of from its mileage.'
    ),
    'OVERDUE': 'A record more than slack after the service\'s target makes the next target lower by slack.',
    'WEAR': (
        "From a service's second counted record on, half its listed interval, rounded up, is used for its "
        'own next target.'
    ),
    'INCLUDES': (
        'A counted record also raises the target of each service with a shorter listed interval to at least '
        "the record's mileage plus that listed interval; it does not count as a record of those services."
    ),
    'BUNDLE': (
        'If any service is due, services whose target is at most slack above the current mileage are due '
        'too.'
    ),
}
CHOICES = {
    'AT_TARGET': (
        'On: A service is due when the current mileage is at least its target. Off: A service is due only '
        'when the current mileage is above its target.'
    ),
    'BY_TARGET': (
        'On: The result is sorted by target, in the order of intervals on ties. Off: The result is in the '
        'order of intervals.'
    ),
    'TODAY_COUNTS': (
        'On: Records at exactly the current mileage count. Off: Records at exactly the current mileage are '
        'ignored too.'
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
def generate(rng, size):
    intervals = {service: rng.choice([6, 8, 8, 10, 12]) for service in rng.sample(["oil", "tyres", "brakes", "belt", "filter"], rng.randint(3, 4))}
    records, mileage = [], rng.randint(4, 9)
    for _ in range(size):
        mileage += rng.choice([0, 1, 2, 3, 4, 6])
        service = rng.choice(list(intervals) * 3 + ["wash"])
        records.append((service.capitalize() if rng.random() < 0.1 else service, mileage))
    if rng.random() < 0.2:
        rng.shuffle(records)
    return dict(records=records, intervals=intervals, current=mileage + rng.choice([-1, 0, 0, 2, 3, 4, 5, 6]), slack=rng.randint(2, 3))
