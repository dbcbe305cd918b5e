# A model wrote this function with switches, from examples/subjects.txt:167.
SUMMARY = (
    "Checks a form's `fields` (section, name, name of the field it depends on or an empty text, whether "
    'its value is valid). Each section has a queue of its fields in input order. The sections take turns '
    'from the front of a ring, and one with fields left goes to the end of the ring after its turn. '
    'Normally a turn has `per_turn` checks, and each check takes the next field from the queue and gives '
    "it a result. A field with a dependency is normally 'blocked' if the latest result of that name is "
    "not 'ok', which includes having none yet. Any other field is 'ok' if its value is valid and 'error' "
    'if not. Returns (name, result) in the order checked.'
)
RULES = {
    'DEFER': (
        'Once per field, a field whose dependency has no result yet gets no result and goes to the end of its '
        "section's queue. This uses up a check of the turn, and the field may come up again in the same turn."
    ),
    'ERROR_ENDS': "A field with the result 'error' ends its section's turn at once.",
    'BLOCKED_FREE': "A field with the result 'blocked' does not use up a check of the turn.",
    'CLEAN_BONUS': (
        'A section has 1 more check in a turn if, at the start of that turn, the latest result of its own '
        "fields is 'ok'."
    ),
    'SKIP_OK': (
        "A field whose name's latest result is 'ok' is dropped when it comes up, before any other rule. The "
        'field gets no result and uses no check.'
    ),
    'FOLLOW': (
        'After each turn, the first section in the ring whose next field depends on the name that most '
        'recently got a result moves to the front. The section that just had its turn is put back in the ring '
        'first, if it has fields left, and can be the one that moves.'
    ),
}
CHOICES = {
    'BY_NAME': (
        'On: The ring starts with the sections in alphabetical order. Off: The ring starts with the sections '
        'in order of first appearance.'
    ),
    'ERROR_FIRST': (
        "On: A field with an invalid value is 'error' even if its dependency would block it. Off: A field "
        "that its dependency blocks is 'blocked' even if its value is invalid."
    ),
    'UNKNOWN_OK': (
        'On: A field that depends on a name that no field has counts as having no dependency. Off: A '
        'dependency on a name that no field has still counts, and that name never has a result.'
    ),
    'OPENING_ONE': (
        'On: The very first turn has just 1 check. Off: The very first turn has `per_turn` checks.'
    ),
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
INPUTS = (
    '`fields` is a non-empty list of (section, name, dependency, True or False), where sections and names '
    'are lower-case words that may repeat, and the dependency is empty or a lower-case word other than '
    "the field's own name, not always the name of a field, and `per_turn` is a whole number of at least "
    '1.'
)


def generate(rng, size):
    sections = rng.sample(["user", "bill", "ship", "extra"], rng.randint(2, 3))
    words = ["age", "card", "city", "mail", "name", "pin", "tel", "vat", "zip", "door"]
    names = rng.sample(words, min(10, 2 + size * 2 // 3))
    fields = []
    for _ in range(size):
        name = rng.choice(names)
        needs = rng.choice([other for other in names if other != name] + ["terms"]) if rng.random() < 0.45 else ""
        fields.append((rng.choice(sections), name, needs, rng.random() < 0.72))
    return dict(fields=fields, per_turn=rng.choice([1, 2, 2, 2, 3]))


def generate_wide(rng, size):
    pool = ["account", "billing", "delivery", "contact", "payment", "profile", "legal", "travel", "employer"]
    per_turn = rng.choice([1, 2, 3, 4, 4, 5, 6, 8])
    sections = rng.sample(pool, rng.randint(1, min(6, 2 + size // (2 * per_turn))))
    words = ("email phone street country postcode surname birthday iban password company passport title region "
             "expiry signature nickname language coupon fax website consent").split()
    unknown, *names = rng.sample(words, min(len(words), 3 + size * 2 // 3))
    linked, valid = rng.choice([0.25, 0.45, 0.65]), rng.choice([0.65, 0.8, 0.9])
    fields = []
    for _ in range(size):
        name = rng.choice(names)
        needs = rng.choice([other for other in names if other != name] + [unknown]) if rng.random() < linked else ""
        fields.append((rng.choice(sections), name, needs, rng.random() < valid))
    return dict(fields=fields, per_turn=per_turn)
