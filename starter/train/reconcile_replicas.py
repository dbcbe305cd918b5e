# A model wrote this function with switches, from examples/subjects.txt:164.
SUMMARY = (
    'Reconciles the replicas `left` and `right`, each a list of records (key, version or None, value). First '
    'the missing versions are filled, in order within each replica, normally with 1 more than a base. The '
    "base comes from the versions of the key's earlier records in that replica, filled ones included, and is "
    "normally 0 if there are none. A replica's candidate for a key is its record of that key with the highest "
    'version, the later on ties. Then each key of either replica is settled in turn. A lone candidate wins, '
    "and of two the one with the higher version normally wins. Returns the winner's (key, version, value) for "
    'each key in the order settled.'
)
RULES = {
    'BORROW': (
        'A missing version with no earlier record of its key in its replica takes as base the highest version '
        'given, not filled, for that key in the other replica, if any.'
    ),
    'NO_CHANGE': (
        "A missing version is filled with the base itself, without adding 1, if the record's value equals "
        'that of the previous record of its key in its replica.'
    ),
    'BATCH': (
        'As the last step of filling a version, it is raised to the version of the record directly before it '
        'in its replica, if that is higher. The record before may be of any key, and its version may be given '
        'or filled.'
    ),
    'STICKY': (
        'A tie between two candidates goes to the replica that most recently won between two candidates '
        'without a tie, if there has been a win of that kind.'
    ),
    'BUMP': "When two candidates tie but differ in value, the winner's own version is returned 1 higher.",
    'BUSY': (
        'When two candidates are compared, that of the replica with more records of the key counts as 1 '
        'version higher. This decides who wins and, for all purposes, whether they tie. The extra 1 is not '
        'part of the version returned.'
    ),
}
CHOICES = {
    'BASE_MAX': (
        "On: The base is the highest version among the key's earlier records in the replica. Off: The base is "
        "the version of the key's latest earlier record in the replica."
    ),
    'LEFT_TIES': (
        'On: A tie between two candidates goes to `left`, unless a rule says otherwise. Off: A tie between '
        'two candidates goes to `right`, unless a rule says otherwise.'
    ),
    'SORTED_KEYS': (
        'On: Keys are settled in sorted order. Off: Keys are settled in order of first appearance, reading '
        '`left` before `right`.'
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
INPUTS = (
    '`left` is a non-empty list and `right` a possibly empty list of triples of a word in any case, which may '
    'repeat, a whole number of at least 0 or None, and a lower-case word, in any order.'
)


def draw(rng, counts, keys, values, versions):
    replicas = []
    for count in counts:
        records = []
        for _ in range(count):
            key = rng.choice(keys)
            key = rng.choice([key] * 38 + [key.title(), key.upper()])
            records.append((key, rng.choice([None, rng.choice(versions)]), rng.choice(values)))
        replicas.append(records)
    return {"left": replicas[0], "right": replicas[1]}


def generate(rng, size):
    keys = rng.sample(["wifi", "gps", "sync", "dark", "mute"], min(5, 2 + size // 4))
    return draw(rng, (size, min(8, size + 1)), keys, ["on", "off", "auto"], [1, 2, 3])


def generate_wide(rng, size):
    keys = "theme border header link cursor badge background icon menu button".split()
    keys = rng.sample(keys, rng.randint(1 + size // 8, min(10, 2 + size // 3)))
    values = rng.sample("red green black white amber teal silver crimson navy".split(), rng.randint(2, 4))
    first = rng.choice([0, 0, 1, 4, 9, 27, 118])
    versions = [first, first + 1, first + 2] * 2 + [first + rng.randint(3, 9)]
    count = rng.choice([size, size, size + 2, rng.randint(0, size)])
    return draw(rng, (size, count), keys, values, versions)
