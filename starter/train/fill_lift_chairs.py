# A model wrote this function with switches, from examples/subjects.txt:226.
SUMMARY = (
    "Fills a ski lift's chairs of the given number of seats (at least 1). The queue lists parties "
    "(path, size), where a path is 'lane/name'. Chairs are filled one at a time until nobody waits. A "
    "chair's first party is the front one; if it is larger than the chair, it fills the chair and its "
    'rest stays waiting. Then further parties that fit the seats left are taken from the waiting '
    'parties within reach, one at a time, until none of those considered fits. Returns one nested dict '
    'per chair: lane, then name, then the people seated, added up for equal paths.'
)
RULES = {
    'ALTERNATE': (
        "A chair's first party is the frontmost in the whole queue of another lane than the previous "
        "chair's first party, if there is one."
    ),
    'SAME_LANE': (
        "Of the further parties that fit, only those of the lane of the chair's first party are considered, "
        'if there are any.'
    ),
    'EXACT': (
        'Just before the pick of a further party, those that fill the chair exactly are preferred, if there '
        'are any.'
    ),
    'TWO_PARTIES': (
        'Once a chair has taken 2 parties, equal paths counting separately, only further parties of size 1 '
        'count as fitting; this comes before any preference and does not prevent dividing a party.'
    ),
    'SPLIT': (
        'If at least 2 seats are left when no further party can be taken, the front party, if larger than '
        'the seats left, fills them, whatever its lane and however many parties are seated, and its rest '
        'stays waiting.'
    ),
    'SLOW_DOWN': (
        'A chair directly after a completely full chair has 1 seat less, but at least 1; it counts as full '
        'only with all the given seats taken.'
    ),
}
CHOICES = {
    'NEAR_ONLY': (
        'On: Only the first 2 waiting parties are within reach. Off: All waiting parties are within reach.'
    ),
    'LARGEST': (
        'On: The largest considered further party is taken, the frontmost on ties. Off: The frontmost '
        'considered further party is taken.'
    ),
    'REST_TO_END': (
        'On: The rest of a divided party goes to the end of the queue. Off: The rest of a divided party '
        'keeps its place.'
    ),
    'IGNORE_CASE': (
        'On: Paths are put in lower case before anything else. Off: Paths keep their case, and case '
        'matters.'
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
def generate(rng, size):
    queue = []
    for _ in range(size):
        path = rng.choice(["main", "main", "fast"]) + "/" + rng.choice("abcdef")
        queue.append((path.title() if rng.random() < 0.05 else path, rng.choice([1, 1, 1, 2, 2, 2, 3, 4, 7])))
    return {"queue": queue, "seats": rng.randint(4, 6)}
