# A model wrote this function with switches, from examples/subjects.txt:135.
SUMMARY = (
    'Makes a query canonical from its parameters (key, value), handled in order. A parameter whose key '
    'is in blocked is dropped, and each key keeps at most limit values, limit being at least 1. Returns '
    "the kept parameters as 'key=value' joined by '&', with each key's values together."
)
RULES = {
    'FOLD': 'A key is lowercased before anything else.',
    'CLEAR': (
        'A parameter whose whole value is empty, and that is not dropped for any other reason, removes its '
        'key with all values so far and is not kept itself; if the key comes again it counts as new.'
    ),
    'DISTINCT': 'A value that its key currently holds is not added again.',
    'TRAILER': (
        'A parameter directly after one with a blocked key in the input is dropped too if both have the '
        'same value.'
    ),
    'SPLIT': (
        'After all checks that drop or clear by the whole value, a value is split at its commas, and the '
        'parts, empty ones too, are added one by one as values of their own.'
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
        "On: Each key's values are sorted when written. Off: Each key's values are written oldest first."
    ),
    'PREFIX': (
        'On: A key is blocked if it starts with an entry of blocked. Off: A key is blocked only if it '
        'equals an entry of blocked.'
    ),
    'SHORT_FIRST': (
        'On: Keys are finally sorted by length, keeping their order on ties. Off: Keys are written in their '
        'order, which is that of first being added.'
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
def generate(rng, size):
    keys = ["q", "q", "id", "id", "tag", "tag", "Tag", "ref", "ref", "ref_id"]
    values = ["a", "a", "b", "b", "c", "", "c,a"]
    parameters = []
    for _ in range(size):
        value = parameters[-1][1] if parameters and rng.random() < 0.2 else rng.choice(values)
        parameters.append((rng.choice(keys), value))
    return dict(parameters=parameters, blocked=rng.choice([["ref"], ["ref", "utm"], ["ref", "q"]]), limit=rng.choice([2, 2, 3]))
