# A model wrote this function with switches, from examples/subjects.txt:226.
SUMMARY = (
    "Fills a ski lift's chairs, which normally have `seats` seats each. `queue` lists the waiting parties "
    "(path, size) from the front, where a path is 'lane/name'. Chairs are filled one at a time until nobody "
    "waits. A chair's first party is normally the front one. If it is larger than the chair, it is divided: "
    'it fills the chair and its rest stays waiting. Further parties are then picked one at a time, until none '
    'is considered. Normally all waiting parties that are within reach and fit the seats left are considered. '
    'Returns one nested dict per chair: lane, then name, then the people seated, added up for equal paths.'
)
RULES = {
    'ALTERNATE': (
        "A chair's first party is the frontmost one in the whole queue whose lane differs from that of the "
        "previous chair's first party, if there is one."
    ),
    'SAME_LANE': (
        "Of the further parties that are within reach and fit, only those in the lane of the chair's first "
        'party are considered, if there are any.'
    ),
    'EXACT': (
        'As the last step before a further party is picked, only the considered parties that fill the chair '
        'exactly are kept, if there are any.'
    ),
    'TWO_PARTIES': (
        'Once a chair has taken 2 parties, equal paths counting separately, only further parties of size 1 '
        'count as fitting. This is settled before any other rule narrows the parties considered.'
    ),
    'SPLIT': (
        'If a chair has at least 2 seats left when no further party is considered, and the front party is '
        'larger than the seats left, the front party is divided. It fills the chair, whatever its lane and '
        'however many parties are seated, and its rest stays waiting.'
    ),
    'SLOW_DOWN': (
        'A chair directly after one that carries exactly `seats` people has 1 seat less, but at least 1.'
    ),
}
CHOICES = {
    'NEAR_ONLY': (
        'On: Only the first 2 waiting parties are within reach as further parties. Off: All waiting parties '
        'are within reach as further parties.'
    ),
    'LARGEST': (
        'On: The largest considered further party is taken, the frontmost on ties. Off: The frontmost '
        'considered further party is taken.'
    ),
    'REST_TO_END': (
        'On: The rest of a divided party goes to the end of the queue. Off: The rest of a divided party keeps '
        'its place.'
    ),
    'IGNORE_CASE': (
        'On: Paths are put in lower case before anything else. Off: Paths keep their case, and case matters.'
    ),
}

def fill_lift_chairs(queue: list[tuple[str, int]], seats: int) -> list[dict[str, dict[str, int]]]:
    waiting = []
    for path, size in queue:
        lane, _, name = (path.lower() if IGNORE_CASE else path).partition("/")
        waiting.append((lane, name, size))
    chairs = []
    while waiting:
        left = seats
        if SLOW_DOWN:
            if chairs and sum(sum(names.values()) for names in chairs[-1].values()) == seats:
                left = max(1, seats - 1)
        chosen = 0
        if ALTERNATE:
            if chairs:
                chosen = next((i for i, party in enumerate(waiting) if party[0] != next(iter(chairs[-1]))), 0)
        chair = {}
        if TWO_PARTIES:
            parties = 0
        while True:
            lane, name, size = waiting.pop(chosen)
            if size > left:
                waiting.insert(len(waiting) if REST_TO_END else chosen, (lane, name, size - left))
                size = left
            names = chair.setdefault(lane, {})
            names[name] = names.get(name, 0) + size
            left -= size
            options = [i for i, party in enumerate(waiting[:2] if NEAR_ONLY else waiting) if party[2] <= left]
            if TWO_PARTIES:
                parties += 1
                if parties >= 2:
                    options = [i for i in options if waiting[i][2] == 1]
            if SAME_LANE:
                options = [i for i in options if waiting[i][0] == next(iter(chair))] or options
            if EXACT:
                options = [i for i in options if waiting[i][2] == left] or options
            if SPLIT:
                if not options and waiting and waiting[0][2] > left >= 2:
                    options = [0]
            if not options:
                break
            chosen = max(options, key=lambda i: waiting[i][2]) if LARGEST else options[0]
        chairs.append(chair)
    return chairs


# The generator of its calls.
INPUTS = (
    "`queue` is a non-empty list of pairs of a text 'lane/name', made of two words in any case and possibly "
    'repeated, and a size of at least 1, which may exceed `seats`, and `seats` is a whole number of at least '
    '1.'
)


def generate(rng, size):
    queue = []
    for _ in range(size):
        path = rng.choice(["main", "main", "fast"]) + "/" + rng.choice(["ann", "bob", "eva", "joe", "kim", "max"])
        queue.append((path.title() if rng.random() < 0.05 else path, rng.choice([1, 1, 1, 2, 2, 2, 3, 4, 7])))
    return {"queue": queue, "seats": rng.randint(4, 6)}


def generate_wide(rng, size):
    lanes = rng.sample("north south school express singles members left right".split(), rng.randint(1, 4))
    names = "smith garcia chen okafor novak patel rossi lindqvist kim dubois".split()
    names = rng.sample(names, rng.randint(2, 8))
    seats = rng.choice([1, 2, 3, 4, 6, 8, 8, 10, 12, 20])
    queue = []
    for _ in range(size):
        path = rng.choice(lanes) + "/" + rng.choice(names)
        path = rng.choice([path] * 18 + [path.title(), path.upper()])
        sizes = [1, 2] + [rng.randint(1, seats // 2 + 1)] * 4 + [rng.randint(1, seats)] * 2
        queue.append((path, rng.choice(sizes + [rng.randint(seats, 2 * seats + 1)])))
    return {"queue": queue, "seats": seats}
