# A model wrote this function with switches, from examples/subjects.txt:152.
SUMMARY = (
    'Reads a traffic log word by word. A word of digits only moves the clock, which starts at 0, '
    'forward by that number and is written too. Any other word is a request by the client of that name; '
    "it is admitted and copied if fewer than limit of that client's counted requests lie within the "
    'window, and is otherwise refused and marked. Admitted requests are counted, at the time they are '
    'made. Returns the words joined by single spaces.'
)
RULES = {
    'COUNT_REFUSED': (
        "A client's first refused request in the whole log is counted too, at the time it is made."
    ),
    'BURST': (
        'A request directly after a word that is an admitted request of the same client is admitted without '
        'being tested or counted, unless that one was itself admitted in this way.'
    ),
    'BUSY': (
        'The limit is 1 lower, but at least 1, while at least 2 other clients have counted requests within '
        'the window.'
    ),
    'MERCY': (
        "A tested request is admitted, and counted as usual, if the same client's two previous requests "
        'were both refused, however long ago.'
    ),
    'IDLE': (
        'A clock word of at least 2 makes the oldest counted request that is still within the window after '
        'the move, of any client, be forgotten.'
    ),
    'QUIET': (
        'A refused request directly after a word of the log that is a refused request of the same client, '
        'written or not, is left out of the result, but has all its other effects.'
    ),
}
CHOICES = {
    'INCLUSIVE': (
        'On: A request made exactly window ago is still within the window. Off: A request made exactly '
        'window ago is outside the window.'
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
def generate(rng, size):
    first, second, third = rng.sample(["a", "b", "c", "d"], 3)
    window = rng.randint(2, 4)
    pool = [first] * 9 + [second] * 3 + [third] * 2 + [first.upper(), "1", "1", "2", str(window)]
    return dict(log=" ".join(rng.choice(pool) for _ in range(size)), limit=rng.choice([1, 2, 2]), window=window)
