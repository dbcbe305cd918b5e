# A model wrote this function with switches, from examples/subjects.txt:167.
SUMMARY = (
    "Checks a form's fields (section, name, name of the field it depends on or an empty text, whether "
    'its value is valid). Sections take turns in a ring, each checking up to per_turn (at least 1) of '
    "its fields in input order, until all are done. A field is 'blocked' if the latest result of the "
    "name it depends on is not 'ok', which includes having none yet; otherwise it is 'ok' or 'error' by "
    'its value. Returns (name, result) in the order checked.'
)
RULES = {
    'DEFER': (
        "A field whose dependency has no result yet goes to the end of its section's queue instead of being "
        'checked, once per field; this uses up a check of the turn, and the field may come up again in the '
        'same turn.'
    ),
    'ERROR_ENDS': 'An \'error\' ends its section\'s turn at once.',
    'BLOCKED_FREE': 'A \'blocked\' field does not use up a check of the turn.',
    'CLEAN_BONUS': (
        'A section has 1 more check in a turn if, at the start of that turn, the latest result of its own '
        "fields is 'ok'."
    ),
    'SKIP_OK': (
        "A field whose name's latest result is 'ok' is dropped when it comes up, before all else, without "
        'using a check.'
    ),
    'FOLLOW': (
        'After a turn, once the section has gone to the end of the ring if it has fields left, the first '
        'section in the ring whose next field depends on the name of the latest result moves to the front, '
        'even if it is the same section.'
    ),
}
CHOICES = {
    'BY_NAME': (
        'On: The ring starts in order of section name. Off: The ring starts in order of first appearance.'
    ),
    'ERROR_FIRST': (
        "On: An invalid field is 'error' even if it is blocked. Off: A blocked field is 'blocked' even if "
        'it is invalid.'
    ),
    'UNKNOWN_OK': (
        'On: A dependency that is the name of no field counts as none. Off: A dependency that is the name '
        'of no field never has a result.'
    ),
    'OPENING_ONE': 'On: The very first turn has just 1 check. Off: The very first turn is like all others.',
}

def check_form_sections(fields: list[tuple[str, str, str, bool]], per_turn: int) -> list[tuple[str, str]]:
    queues = {}
    for index, field in enumerate(fields):
        queues.setdefault(field[0], []).append(index)
    ring = sorted(queues) if BY_NAME else list(queues)
    results = []
    if DEFER:
        deferred = set()
    if CLEAN_BONUS:
        latest = {}
    checks = 1 if OPENING_ONE else max(1, per_turn)
    while ring:
        section = ring.pop(0)
        queue = queues[section]
        if CLEAN_BONUS:
            if latest.get(section) == "ok":
                checks += 1
        while queue and checks > 0:
            index = queue.pop(0)
            _, name, needs, valid = fields[index]
            known = dict(results)
            if SKIP_OK:
                if known.get(name) == "ok":
                    continue
            if UNKNOWN_OK:
                if all(field[1] != needs for field in fields):
                    needs = ""
            checks -= 1
            if DEFER:
                if needs and needs not in known and index not in deferred:
                    deferred.add(index)
                    queue.append(index)
                    continue
            blocked = bool(needs) and known.get(needs) != "ok"
            if ERROR_FIRST:
                result = "error" if not valid else "blocked" if blocked else "ok"
            else:
                result = "blocked" if blocked else "ok" if valid else "error"
            results.append((name, result))
            if CLEAN_BONUS:
                latest[section] = result
            if BLOCKED_FREE:
                if result == "blocked":
                    checks += 1
            if ERROR_ENDS:
                if result == "error":
                    break
        if queue:
            ring.append(section)
        if FOLLOW:
            followers = [other for other in ring if results and fields[queues[other][0]][2] == results[-1][0]]
            if followers:
                ring.remove(followers[0])
                ring.insert(0, followers[0])
        checks = max(1, per_turn)
    return results


# The generator of its calls.
def generate(rng, size):
    sections = rng.sample(["user", "bill", "ship", "extra"], rng.randint(2, 3))
    names = rng.sample(["age", "card", "city", "mail", "name", "pin", "tel", "vat", "zip", "door"], min(10, 2 + size * 2 // 3))
    fields = []
    for _ in range(size):
        name = rng.choice(names)
        needs = rng.choice([other for other in names if other != name] + ["terms"]) if rng.random() < 0.45 else ""
        fields.append((rng.choice(sections), name, needs, rng.random() < 0.72))
    return dict(fields=fields, per_turn=rng.choice([1, 2, 2, 2, 3]))
