# A model wrote this function with switches, from examples/subjects.txt:161.
SUMMARY = (
    "Runs tests (name, outcomes) from a queue, front first. outcomes has one character per attempt: 'P' "
    'is a pass, and any other character or a missing one is a failure. A failed test returns to the '
    'queue while it has used fewer than max_attempts attempts and the shared budget of retries is '
    "positive, which costs 1 of the budget; otherwise it is 'failed'. A test that passes is 'passed' at "
    "its first attempt and 'flaky' later. Returns (name, verdict, attempts) as verdicts are reached."
)
RULES = {
    'REFUND': 'A \'flaky\' verdict gives 1 back to the budget.',
    'SAME_ERROR': (
        'A test is not retried if its last two attempts failed with the same character, missing ones '
        'counting as the same.'
    ),
    'KNOWN_BAD': 'A test is not retried if a test of the same name already has the verdict \'failed\'.',
    'SKIP_PASSED': (
        'A test taken from the queue, even for a retry, is dropped without an attempt, a verdict or a '
        "refund if one of the same name has the verdict 'passed' (not 'flaky')."
    ),
    'OUTAGE': (
        "A failed attempt's retry is free, and needs no budget, if the attempt run directly before the "
        'failed one was a failure of another queue entry, even of the same name; dropped tests do not '
        'count, and all other limits still hold.'
    ),
    'EARN': (
        "When a failed test's retry is decided, its limit of attempts is 1 higher if the latest verdict "
        "reached at that moment is 'flaky'."
    ),
}
CHOICES = {
    'TO_BACK': (
        'On: A test to be retried goes to the end of the queue. Off: A test to be retried goes behind the '
        'next test, or to the front if there is none.'
    ),
    'BY_NAME': (
        'On: The queue starts sorted by name, in input order on ties. Off: The queue starts in input order.'
    ),
    'COUNT_FIRST': (
        'On: The first attempt counts towards max_attempts. Off: Only attempts after the first count '
        'towards max_attempts.'
    ),
    'FAILED_FIRST': (
        "On: The 'failed' verdicts are finally moved before all others, otherwise keeping the order. Off: "
        'Verdicts stay in the order reached.'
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
def generate(rng, size):
    names = rng.sample(["api", "auth", "cart", "db", "login", "mail", "pay", "sync", "ui"], min(9, 2 + size // 2))
    tests = [(rng.choice(names), rng.choice(["P", "P", "P", "FP", "FP", "EP", "FFP", "FEP", "EFEP", "FEFEP", "FFF"])) for _ in range(size)]
    return dict(tests=tests, max_attempts=rng.randint(2, 3), budget=rng.randint(1, 2 + size))
