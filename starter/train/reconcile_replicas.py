# A model wrote this function with switches, from examples/subjects.txt:164.
SUMMARY = (
    'Reconciles two replicas, each a list of records (key, version or None, value). First, within each '
    'replica in order, a missing version is filled with 1 more than a base, which comes from the '
    'earlier records of that key in that replica, filled ones included, or is 0 if there are none. A '
    "replica's candidate for a key is its record with the highest version, the later on ties. Then each "
    'key of either replica is settled in turn: a lone candidate wins, and of two the higher version '
    'wins. Returns (key, version, value) for each key in that order.'
)
RULES = {
    'BORROW': (
        'A missing version with no earlier record of its key in its replica takes as base the highest '
        'version given, not filled, for that key in the other replica, if any.'
    ),
    'NO_CHANGE': (
        'A missing version is filled with the base itself if the value equals that of the previous record '
        'of its key in its replica.'
    ),
    'BATCH': (
        'A filled version is finally raised to the version, given or filled, of the record directly before '
        'it in its replica, of any key, if that is higher.'
    ),
    'STICKY': (
        'A tie between two candidates goes to the replica that most recently won between two candidates '
        'that did not tie, counting any bonus, if there has been such a win.'
    ),
    'BUMP': (
        "When two candidates tie, counting any bonus, but differ in value, the winner's own version is "
        'returned 1 higher.'
    ),
    'BUSY': (
        'When two candidates are compared, that of the replica with more records of the key counts as 1 '
        'version higher for all purposes, except that its own version is the one returned.'
    ),
}
CHOICES = {
    'BASE_MAX': (
        'On: The base is the highest of the earlier versions. Off: The base is the latest of the earlier '
        'versions.'
    ),
    'LEFT_TIES': (
        'On: By default a tie goes to the left replica. Off: By default a tie goes to the right replica.'
    ),
    'SORTED_KEYS': (
        'On: Keys are settled in sorted order. Off: Keys are settled in order of first appearance, the left '
        'replica first.'
    ),
    'IGNORE_CASE': (
        'On: Keys are put in lower case before anything else. Off: Keys keep their case, and case matters.'
    ),
}

from typing import Optional


def reconcile_replicas(left: list[tuple[str, Optional[int], str]], right: list[tuple[str, Optional[int], str]]) -> list[tuple[str, int, str]]:
    replicas = [left, right]
    if IGNORE_CASE:
        replicas = [[(key.lower(), version, value) for key, version, value in records] for records in replicas]
    histories = [{}, {}]
    for side, records in enumerate(replicas):
        if BATCH:
            previous = 0
        for key, version, value in records:
            history = histories[side].setdefault(key, [])
            if version is None:
                base = 0
                if history:
                    base = max(history)[0] if BASE_MAX else history[-1][0]
                if BORROW:
                    if not history:
                        base = max((given for other, given, _ in replicas[1 - side] if other == key and given is not None), default=0)
                version = base + 1
                if NO_CHANGE:
                    if history and history[-1][1] == value:
                        version = base
                if BATCH:
                    version = max(version, previous)
            if BATCH:
                previous = version
            history.append((version, value))
    keys = list({**histories[0], **histories[1]})
    favoured = 0 if LEFT_TIES else 1
    merged = []
    for key in (sorted(keys) if SORTED_KEYS else keys):
        candidates = [max(reversed(history[key]), key=lambda record: record[0]) for history in histories if key in history]
        version, value = candidates[0]
        if len(candidates) == 2:
            lead = candidates[0][0] - candidates[1][0]
            if BUSY:
                more = len(histories[0][key]) - len(histories[1][key])
                lead += (more > 0) - (more < 0)
            winner = favoured if lead == 0 else int(lead < 0)
            version, value = candidates[winner]
            if STICKY:
                favoured = winner
            if BUMP:
                if lead == 0 and candidates[0][1] != candidates[1][1]:
                    version += 1
        merged.append((key, version, value))
    return merged


# The generator of its calls.
def generate(rng, size):
    keys = "abcde"[:min(5, 2 + size // 4)]
    replicas = []
    for count in (size, min(8, size + 1)):
        records = []
        for _ in range(count):
            key = rng.choice(keys)
            records.append((key.upper() if rng.random() < 0.05 else key, rng.choice([None, None, None, 1, 2, 3]), rng.choice("xyz")))
        replicas.append(records)
    return {"left": replicas[0], "right": replicas[1]}
