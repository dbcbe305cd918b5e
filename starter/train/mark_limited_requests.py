# A model wrote this function with switches, from examples/subjects.txt:152.
SUMMARY = (
    'Reads a traffic `log` word by word. A word of digits is a clock word: it moves the clock, which starts '
    'at 0, forward by that number, and is written to the result. Any other word is a request by the client '
    "of that name. Normally a request is admitted and copied if fewer than `limit` of that client's counted "
    'requests lie within the window, which is the last `window` units of time; otherwise it is refused and '
    'written with a mark. Admitted requests are normally counted, at the time they are made. Returns the '
    'written words joined by single spaces.'
)
RULES = {
    'COUNT_REFUSED': (
        "A client's first refused request in the whole log is counted like an admitted one, at the time it "
        'is made.'
    ),
    'BURST': (
        'If the word directly before a request is an admitted request of the same client, the request is '
        'admitted for free, without being tested or counted. A request that was admitted for free does not '
        'make the next one free.'
    ),
    'BUSY': (
        "A client's limit is 1 lower than `limit`, but at least 1, while at least 2 other clients have "
        'counted requests within the window.'
    ),
    'MERCY': (
        "A request is admitted, and counted as usual, if the same client's two previous requests were both "
        'refused, however long ago.'
    ),
    'IDLE': (
        'After a clock word of at least 2 has moved the clock, the oldest counted request that is still '
        'within the window, of any client, is no longer counted.'
    ),
    'QUIET': (
        'A refused request is left out of the result if the word directly before it in `log` is a refused '
        'request of the same client, written or not. A request that is left out keeps all its other '
        'effects.'
    ),
}
CHOICES = {
    'INCLUSIVE': (
        'On: A request made exactly `window` units ago is still within the window. Off: A request made '
        'exactly `window` units ago is outside the window.'
    ),
    'IGNORE_CASE': (
        'On: Client names that differ only in case are the same client, though words are written as typed. '
        'Off: Client names that differ in case are different clients.'
    ),
    'BRACKETS': (
        "On: A refused request is written in round brackets. Off: A refused request is written with '!' "
        'after it.'
    ),
    'SHOW_CLOCK': (
        "On: A clock word is written as the clock's new time. Off: A clock word is written as typed."
    ),
}

def mark_limited_requests(log: str, limit: int, window: int) -> str:
    clock = 0
    counted = []
    written = []
    if COUNT_REFUSED:
        warned = set()
    if BURST:
        bursting = None
    if MERCY:
        refusals = {}
    if QUIET:
        silenced = None
    for word in log.split():
        if word.isdigit():
            clock += int(word)
            counted = [entry for entry in counted if (clock - entry[1] <= window if INCLUSIVE else clock - entry[1] < window)]
            if IDLE:
                if int(word) >= 2:
                    counted = counted[1:]
            if BURST:
                bursting = None
            if QUIET:
                silenced = None
            written.append(str(clock) if SHOW_CLOCK else word)
            continue
        client = word.lower() if IGNORE_CASE else word
        if BURST:
            if client == bursting:
                bursting = None
                written.append(word)
                continue
        allowed = limit
        if BUSY:
            if len({name for name, _ in counted} - {client}) >= 2:
                allowed = max(1, limit - 1)
        admitted = sum(name == client for name, _ in counted) < allowed
        if MERCY:
            admitted = admitted or refusals.get(client, 0) >= 2
            refusals[client] = 0 if admitted else refusals.get(client, 0) + 1
        if admitted:
            counted.append((client, clock))
        if COUNT_REFUSED:
            if not admitted and client not in warned:
                warned.add(client)
                counted.append((client, clock))
        if BURST:
            bursting = client if admitted else None
        if QUIET:
            hidden = not admitted and client == silenced
            silenced = None if admitted else client
            if hidden:
                continue
        written.append(word if admitted else f"({word})" if BRACKETS else word + "!")
    return " ".join(written)


# The generator of its calls.
INPUTS = (
    '`log` is a non-empty text of words separated by single spaces, each a name made of letters in any case '
    'or a whole number of at least 0 without leading zeros, and `limit` and `window` are whole numbers of '
    'at least 1.'
)


def generate(rng, size):
    first, second, third = rng.sample(["ann", "bob", "eve", "tom"], 3)
    window = rng.randint(2, 4)
    names = [first] * 9 + [second] * 3 + [third] * 2 + [first.title()]
    words = []
    for _ in range(size):
        pause = words and not words[-1].isdigit() and rng.random() < 0.42
        words.append(str(rng.choice([1, 2, window - 1, window])) if pause else rng.choice(names))
    return dict(log=" ".join(words), limit=rng.choice([1, 1, 2, 2]), window=window)


def generate_wide(rng, size):
    names = ["crawler", "mobile", "billing", "maria", "li", "dashboard", "yusuf", "backup", "monitor", "shop"]
    names = rng.sample(names, rng.randint(2, 5))
    limit = rng.randint(1, min(8, 2 + size // 3))
    window = rng.choice([1, 2, 3, 5, 6, 10, 15, 30, 60, 120])
    words = []
    while len(words) < size + limit:
        if words and rng.random() < 0.55:
            words.append(str(rng.choice([0, 2, *[window // 2] * 3, window - 1, window, window + 1])))
        name = rng.choice(names + names[:1] * 2)
        for _ in range(rng.choice([1, 1, 1, 2, limit + 1, limit + 3])):
            words.append(rng.choice([name] * 14 + [name.title(), name.upper()]))
    opening = [str(rng.randint(1, 2 * window))] if rng.random() < 0.15 else []
    closing = [str(rng.randint(1, 2 * window))] if rng.random() < 0.15 else []
    return dict(log=" ".join(opening + words + closing), limit=limit, window=window)
