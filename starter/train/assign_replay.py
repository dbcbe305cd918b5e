# A model wrote this function with switches, from examples/subjects.txt:163.
SUMMARY = (
    'Assigns the transactions of a log to named replay workers (distinct, at least one). An entry is '
    "(action, transaction, key); the key matters only for 'write', which adds it to the transaction's "
    "pending writes. 'rollback' discards the pending writes. 'commit' hands them to the considered "
    "worker with the lowest load and clears them; a commit with none does nothing. A worker's load "
    'starts at 0 and grows by the number of writes it gets. Transaction names may be used again. '
    'Returns, for every worker, its list of (transaction, keys joined together).'
)
RULES = {
    'AFFINITY': (
        "Only workers that were the latest to get at least one of the commit's keys are considered, if "
        'there are any; this is the first narrowing.'
    ),
    'ROTATE': (
        'Just before the pick, the worker that got the most recent commit that had writes is set aside, if '
        'another is still considered.'
    ),
    'SAVEPOINT': 'A rollback of a transaction with more than 1 pending write discards only the latest one.',
    'COALESCE': (
        'A write of a key that is already pending in its transaction removes the earlier write before it is '
        'added at the end.'
    ),
    'FIRST_WINS': 'A commit removes its keys from the pending writes of all other transactions.',
    'DRAIN': 'After a commit has been handed over, every other worker\'s load drops by 1, not below 0.',
}
CHOICES = {
    'FIRST_TIE': (
        'On: A tie in load goes to the worker listed first. Off: A tie in load goes to the worker listed '
        'last.'
    ),
    'SORT_KEYS': 'On: A commit\'s keys are shown sorted. Off: A commit\'s keys are shown in pending order.',
    'FLUSH': (
        'On: At the end of the log, every transaction is committed once more, in sorted order of names. '
        'Off: Writes still pending at the end are lost.'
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
def generate(rng, size):
    log = []
    writes = {"s": 0, "t": 0}
    for _ in range(size):
        name = rng.choice("sst")
        if rng.random() < [0.95, 0.5, 0.2][min(2, writes[name])]:
            log.append(("write", name, rng.choice("aabcd")))
            writes[name] += 1
        else:
            log.append(("commit" if rng.random() < 0.8 else "rollback", name, ""))
            writes[name] = 0
    return {"log": log, "workers": ["w1", "w2", "w3"][:rng.choice([2, 2, 3])]}
