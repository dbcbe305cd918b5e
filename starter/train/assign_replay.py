# A model wrote this function with switches, from examples/subjects.txt:163.
SUMMARY = (
    'Assigns the transactions of `log` to named replay `workers`. An entry is (action, transaction, key). '
    "'write' adds the key to the end of the transaction's pending writes, and the other actions ignore "
    "the key. 'rollback' normally discards all the transaction's pending writes. 'commit' hands them to "
    'the considered worker with the lowest load and clears them, and does nothing if there are none. '
    "Normally all workers are considered. A worker's load starts at 0 and grows by the number of writes "
    'it gets. Transaction names may be used again. Returns a dict that gives for every worker the list of '
    'its commits, each as (transaction, keys joined with nothing between them).'
)
RULES = {
    'AFFINITY': (
        'For a commit, only the workers that were the latest to get one of its keys are considered, if '
        'there are any. This comes before any other rule narrows the workers.'
    ),
    'ROTATE': (
        'The worker that got the most recent commit with writes is not considered, unless no other worker '
        'would be. This is the last narrowing before the loads are compared.'
    ),
    'SAVEPOINT': 'A rollback of a transaction with more than 1 pending write discards only the latest one.',
    'COALESCE': (
        'A write of a key that is already pending in its transaction removes the earlier write before it is '
        'added at the end.'
    ),
    'FIRST_WINS': (
        'A commit removes all writes of its keys from the pending writes of all other transactions.'
    ),
    'DRAIN': 'After a commit has been handed over, every other worker\'s load drops by 1, not below 0.',
}
CHOICES = {
    'FIRST_TIE': (
        'On: A tie in load goes to the worker listed first. Off: A tie in load goes to the worker listed '
        'last.'
    ),
    'SORT_KEYS': (
        "On: A commit's keys are sorted by character code before they are joined. Off: A commit's keys "
        'are joined in the order in which they were pending.'
    ),
    'FLUSH': (
        'On: At the end of the log, every transaction is committed once more, in the order of their names '
        'by character code. Off: Writes still pending at the end of the log are lost.'
    ),
    'NEWEST_FIRST': (
        "On: A worker's list has its newest commit first. Off: A worker's list has its oldest commit first."
    ),
}

from typing import Literal


def assign_replay(log: list[tuple[Literal["write", "commit", "rollback"], str, str]], workers: list[str]) -> dict[str, list[tuple[str, str]]]:
    pending = {}
    loads = dict.fromkeys(workers, 0)
    plan = {worker: [] for worker in workers}
    if AFFINITY:
        owners = {}
    if ROTATE:
        previous = None
    if FLUSH:
        log = log + [("commit", name, "") for name in sorted({entry[1] for entry in log})]
    for action, name, key in log:
        keys = pending.pop(name, [])
        if action == "write":
            if COALESCE:
                keys = [other for other in keys if other != key]
            pending[name] = keys + [key]
        if SAVEPOINT:
            if action == "rollback":
                pending[name] = keys[:-1]
        if action != "commit" or not keys:
            continue
        options = workers if FIRST_TIE else workers[::-1]
        if AFFINITY:
            options = [worker for worker in options if any(owners.get(item) == worker for item in keys)] or options
        if ROTATE:
            options = [worker for worker in options if worker != previous] or options
        chosen = min(options, key=loads.get)
        loads[chosen] += len(keys)
        plan[chosen].append((name, "".join(sorted(keys) if SORT_KEYS else keys)))
        if AFFINITY:
            owners.update(dict.fromkeys(keys, chosen))
        if ROTATE:
            previous = chosen
        if FIRST_WINS:
            pending = {other: [item for item in items if item not in keys] for other, items in pending.items()}
        if DRAIN:
            loads = {worker: load if worker == chosen else max(0, load - 1) for worker, load in loads.items()}
    return {worker: commits[::-1] for worker, commits in plan.items()} if NEWEST_FIRST else plan


# The generator of its calls.
INPUTS = (
    "`log` is a non-empty list of ('write', 'commit' or 'rollback', transaction, key), where the key is "
    "non-empty for 'write' and empty otherwise, and `workers` is a non-empty list of distinct names; "
    'transactions and workers are made of lower-case letters and digits, keys of letters in either case '
    'and digits, and transactions and keys may repeat.'
)


def generate(rng, size):
    log = []
    while len(log) < size:
        name, other = rng.sample(["tx1", "tx2"], 2)
        action = "rollback" if rng.random() < 0.13 else "commit"
        count = 2 if action == "rollback" else rng.choice([1, 1, 1, 2] if log else [1, 2, 3])
        log += [("write", name, rng.choice(["A1", "A2", "B1", "B2", "C3", "D4"])) for _ in range(count)]
        if rng.random() < 0.2:
            log.append(("write", other, rng.choice(["A1", "B2"])))
        log.append((action, name, ""))
    return {"log": log[:size], "workers": ["w1", "w2", "w3"][:rng.choice([2, 2, 3])]}


def generate_wide(rng, size):
    jobs = ["order", "refund", "signup", "import", "billing", "cleanup", "tx9", "tx10", "tx207", "restock"]
    fields = ["price", "stock", "email", "status", "total", "owner", "id", "address", "A1", "B7", "B12", "F30"]
    hosts = ["east", "west", "north", "south", "primary", "backup", "node1", "node2", "node12"]
    names, keys = rng.sample(jobs, rng.randint(1, min(5, 1 + size // 2))), rng.sample(fields, rng.randint(2, 8))
    share = rng.choice([0.2, 0.3, 0.5, 0.7])
    log = []
    writes = dict.fromkeys(names, 0)
    for _ in range(size):
        name = rng.choice(names)
        if rng.random() < (0.92 if not writes[name] or len(log) < size // 4 else share):
            log.append(("write", name, rng.choice(keys)))
            writes[name] += 1
        else:
            log.append(("commit" if rng.random() < 0.75 else "rollback", name, ""))
            writes[name] = 0
    return {"log": log, "workers": rng.sample(hosts, rng.choice([1, 2, 2, 2, 2, 3, 4, 5, 7]))}
