# A model wrote this function with switches, from examples/subjects.txt:135.
SUMMARY = (
    'Makes a canonical query from `parameters` (key, value), handled in order. A parameter whose key is '
    'blocked, judged by the list `blocked`, is dropped. The value of any other parameter is normally added '
    'to its key. A key holds at most `limit` values and is full when it has that many. The order of keys is '
    "normally that in which they were first added. Returns 'key=value' for each value that is kept, joined "
    "by '&', with each key's values together."
)
RULES = {
    'FOLD': "Each parameter's key is put in lower case before anything else.",
    'CLEAR': (
        'A parameter whose whole value is empty removes its key with all values so far, and is not kept '
        'itself. This does not happen if the parameter is dropped for another reason. A removed key that '
        'comes again counts as new.'
    ),
    'DISTINCT': 'A value that its key currently holds is not added again.',
    'TRAILER': (
        'A parameter is dropped if the one directly before it in `parameters` has a blocked key and the '
        'same whole value.'
    ),
    'SPLIT': (
        'A value is split at its commas, and the parts, empty ones too, are added one by one as values of '
        "their own. Any rule about a parameter's whole value applies before the split, and not to the "
        'parts.'
    ),
    'BUMP': (
        'Whenever a value is added to a key that already holds one, that key moves to the end of the order '
        'of keys.'
    ),
}
CHOICES = {
    'NEWEST': (
        "On: A value for a key that is full pushes out the key's oldest value. Off: A value for a key that "
        'is full is not added.'
    ),
    'SORT_VALUES': (
        "On: Each key's values are written sorted as texts. Off: Each key's values are written oldest "
        'first.'
    ),
    'PREFIX': (
        'On: A key is blocked if it starts with an entry of `blocked`. Off: A key is blocked only if it '
        'equals an entry of `blocked`.'
    ),
    'SHORT_FIRST': (
        'On: As the last step, the keys are sorted from shortest to longest, keeping their order on ties. '
        'Off: The keys are written in their order, without sorting by length.'
    ),
}

def canonical_query(parameters: list[tuple[str, str]], blocked: list[str], limit: int) -> str:
    kept = {}
    if TRAILER:
        blocked_value = None
    for key, value in parameters:
        if FOLD:
            key = key.lower()
        banned = key.startswith(tuple(blocked)) if PREFIX else key in blocked
        if TRAILER:
            trailing = value == blocked_value
            blocked_value = value if banned else None
            if trailing:
                continue
        if banned:
            continue
        if CLEAR:
            if not value:
                kept.pop(key, None)
                continue
        for part in (value.split(",") if SPLIT else [value]):
            values = kept.setdefault(key, [])
            if DISTINCT:
                if part in values:
                    continue
            if not NEWEST:
                if len(values) >= limit:
                    continue
            if BUMP:
                kept[key] = kept.pop(key)
            values.append(part)
            if NEWEST:
                del values[:-limit]
    keys = sorted(kept, key=len) if SHORT_FIRST else kept
    return "&".join(f"{key}={value}" for key in keys for value in (sorted(kept[key]) if SORT_VALUES else kept[key]))


# The generator of its calls.
INPUTS = (
    '`parameters` is a non-empty list of pairs, which may repeat, of a non-empty text of letters in any '
    "case and '_' and a text, possibly empty, of lower-case letters, digits and commas, `blocked` is a "
    "list, possibly empty, of non-empty texts of lower-case letters and '_', and `limit` is a whole number "
    'of at least 1.'
)


def generate(rng, size):
    keys = ["q", "q", "id", "id", "tag", "tag", "Tag", "ref", "ref", "ref_id"]
    values = ["red", "red", "hat", "hat", "sale", "", "sale,red"]
    parameters = []
    for _ in range(size):
        value = parameters[-1][1] if parameters and rng.random() < 0.2 else rng.choice(values)
        parameters.append((rng.choice(keys), value))
    blocked = rng.choice([["ref"], ["ref", "utm"], ["ref", "q"]])
    return dict(parameters=parameters, blocked=blocked, limit=rng.choice([2, 2, 3]))


def generate_wide(rng, size):
    keys = ["colour", "size", "brand", "category", "page", "sort", "lang", "filter", "city", "item_type"]
    keys = rng.sample(keys, rng.randint(2, 4))
    trackers = rng.sample(["utm", "session", "gclid", "source", "affiliate", "token", "campaign", "track_"], 5)
    keys += keys + keys[:1] * 4 + [trackers[0]] * 2 + [rng.choice(trackers[:2]).rstrip("_") + "_id"]
    limit = rng.randint(1, min(8, 2 + size // 3))
    words = ["blue", "green", "cotton", "large", "shoes", "outdoor", "en", "paris", "newest", "9", "10", "42", "2024"]
    words = rng.sample(words, limit + 3)
    parameters = []
    for _ in range(size):
        key, several = rng.choice(keys), ",".join(rng.sample(words, rng.randint(2, limit + 1)))
        value = rng.choice([rng.choice(words)] * 10 + [several] * 3 + ["", rng.choice(words) + ","])
        if parameters and rng.random() < 0.2:
            value = parameters[-1][1]
        parameters.append((rng.choice([key] * 14 + [key.title(), key.upper()]), value))
    return dict(parameters=parameters, blocked=trackers[:rng.choice([0, 1, 1, 2, 2, 3, 4, 5])], limit=limit)
