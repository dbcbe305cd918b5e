# A model wrote this function with switches, from examples/subjects.txt:161.
SUMMARY = (
    'Runs `tests` (name, outcomes) from a queue, front first, one attempt at a time. The outcomes have one '
    "character per attempt: 'P' is a pass, and any other character or a missing one is a failure. After a "
    'failure, a test normally returns to the queue for a retry if its counted attempts are fewer than '
    '`max_attempts` and the shared budget is above 0. The budget starts at `budget`, and a return normally '
    "costs 1 of it at once. A failing test that is not retried gets the verdict 'failed'. A pass gives "
    "'passed' at the first attempt and 'flaky' at a later one. Returns (name, verdict, all attempts made) "
    'for each test that gets a verdict.'
)
RULES = {
    'REFUND': 'A \'flaky\' verdict gives 1 back to the budget.',
    'SAME_ERROR': (
        'A test is not retried if its last two attempts failed with the same character. Two missing '
        'characters count as the same.'
    ),
    'KNOWN_BAD': 'A test is not retried if a test of the same name already has the verdict \'failed\'.',
    'SKIP_PASSED': (
        'A test taken from the queue, even for a retry, is dropped if one of the same name has the verdict '
        "'passed' (not 'flaky'). The dropped test gets no attempt and no verdict, and gives nothing back to "
        'the budget.'
    ),
    'OUTAGE': (
        'The retry of a failed attempt is free, and needs no budget, if the attempt run directly before the '
        'failed one was a failure of another entry of `tests`, even of the same name. Only attempts that '
        'were really run count here, and all other limits on retries still hold.'
    ),
    'EARN': (
        "When a failed test's retry is decided, its limit of attempts is 1 higher if the latest verdict "
        "reached at that moment is 'flaky'."
    ),
}
CHOICES = {
    'TO_BACK': (
        'On: A test to be retried goes to the end of the queue. Off: A test to be retried goes directly '
        'behind the next test in the queue, or to the front if there is none.'
    ),
    'BY_NAME': (
        'On: The queue starts sorted by name, in input order on ties. Off: The queue starts in input order.'
    ),
    'COUNT_FIRST': (
        'On: All attempts, including the first, count towards `max_attempts`. Off: Only attempts after the '
        'first count towards `max_attempts`.'
    ),
    'FAILED_FIRST': (
        "On: The result lists the 'failed' verdicts before all others, each group in the order reached. "
        'Off: The result lists the verdicts in the order reached.'
    ),
}

def run_retry_queue(tests: list[tuple[str, str]], max_attempts: int, budget: int) -> list[tuple[str, str, int]]:
    queue = [(name, outcomes, 0) for name, outcomes in (sorted(tests, key=lambda test: test[0]) if BY_NAME else tests)]
    verdicts = []
    if OUTAGE:
        last_failure = None
        entries = list(range(len(queue)))
    while queue:
        name, outcomes, used = queue.pop(0)
        if OUTAGE:
            entry = entries.pop(0)
        if SKIP_PASSED:
            if (name, "passed", 1) in verdicts:
                continue
        outcome = outcomes[used:used + 1]
        used += 1
        cost = 1
        if OUTAGE:
            if last_failure not in (None, entry):
                cost = 0
            last_failure = None if outcome == "P" else entry
        if outcome == "P":
            verdicts.append((name, "passed" if used == 1 else "flaky", used))
            if REFUND:
                if used > 1:
                    budget += 1
            continue
        limit = max_attempts if COUNT_FIRST else max_attempts + 1
        if EARN:
            if verdicts and verdicts[-1][1] == "flaky":
                limit += 1
        retry = used < limit and budget >= cost
        if SAME_ERROR:
            if used >= 2 and outcomes[used - 2:used - 1] == outcome:
                retry = False
        if KNOWN_BAD:
            if any(verdict[:2] == (name, "failed") for verdict in verdicts):
                retry = False
        if retry:
            budget -= cost
            place = len(queue) if TO_BACK else 1
            queue.insert(place, (name, outcomes, used))
            if OUTAGE:
                entries.insert(place, entry)
        else:
            verdicts.append((name, "failed", used))
    if FAILED_FIRST:
        verdicts.sort(key=lambda verdict: verdict[1] != "failed")
    return verdicts


# The generator of its calls.
INPUTS = (
    '`tests` is a non-empty list of pairs of a lower-case word, which may repeat, and a possibly empty text '
    "of capital letters in which 'P' can only be last; `max_attempts` is a whole number of at least 1, and "
    '`budget` is one of at least 0.'
)


def generate(rng, size):
    names = rng.sample(["api", "auth", "cart", "db", "login", "mail", "pay", "sync", "ui"], min(9, 2 + size // 2))
    outcomes = ["P", "P", "P", "FP", "FP", "EP", "FFP", "FEP", "EFEP", "FEFEP", "FFF"]
    tests = [(rng.choice(names), rng.choice(outcomes)) for _ in range(size)]
    return dict(tests=tests, max_attempts=rng.randint(2, 3), budget=rng.randint(1, 2 + size))


def generate_wide(rng, size):
    names = ["checkout", "search", "upload", "billing", "cache", "export", "notifications", "signup", "report", "pdf"]
    names = rng.sample(names, min(10, 2 + size // 2))
    max_attempts = rng.randint(1, 8)
    errors = rng.sample("FETCSXAK", rng.randint(2, 4))
    tests = []
    for _ in range(size):
        outcomes = ""
        for _ in range(rng.choice([0, 0, 1, 2, max_attempts - 1, max_attempts, max_attempts + 1])):
            outcomes += rng.choice([error for error in errors if error != outcomes[-1:]] * 3 + errors)
        tests.append((rng.choice(names), outcomes + "P" * (rng.random() < 0.8)))
    budget = 0 if rng.random() < 0.05 else rng.randint(1, 3 + size * max_attempts * 2 // 3)
    return dict(tests=tests, max_attempts=max_attempts, budget=budget)
