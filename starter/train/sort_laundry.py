# A model wrote this function with switches, from examples/subjects.txt:199.
SUMMARY = (
    'Sorts `garments` (colour, weight), in order, into baskets. The open baskets form a queue of at most '
    '`baskets`, and a washed basket leaves the queue. A garment normally joins the open basket of its colour, '
    "after the garments already in it. If that would take the basket's weight above `capacity`, the basket is "
    'washed first. A garment without a basket normally opens one at the end of the queue, whatever its '
    'weight. If the queue is full, a place is freed first by washing one of the baskets considered, which are '
    "normally all open ones. At the end the open baskets are washed. Returns the loads (basket's colour, list "
    'of its weights) in washing order.'
)
RULES = {
    'REFRESH': 'A basket that gets a garment moves to the end of the queue.',
    'FULL_GOES': 'A basket whose weight is at least `capacity` after getting a garment is washed at once.',
    'HITCH': (
        'A garment of weight 1 with no basket of its colour joins the frontmost basket that has room for it, '
        'if any.'
    ),
    'SWAP': (
        "A garment that would overfill its colour's basket takes the place of the basket's lightest garment, "
        'the earliest on ties. This happens only if the new garment is heavier and the basket stays within '
        '`capacity`. The basket is still washed. The lighter garment opens a new basket of that colour and '
        'never joins another.'
    ),
    'SPARE': (
        'When a basket must be washed to free a place, baskets with a single garment are not considered, '
        'unless every open basket has a single garment.'
    ),
    'LOOK_AHEAD': (
        "When a basket must be washed to free a place, the basket of the next garment's colour is not "
        'considered, unless no other would be left. The next garment is the one after the garment that needs '
        'the place. This is the last step before the pick.'
    ),
}
CHOICES = {
    'HEAVIEST': (
        'On: To free a place, the heaviest considered basket is washed, the frontmost on ties. Off: To free a '
        'place, the frontmost considered basket is washed.'
    ),
    'END_FIRST': (
        'On: The baskets still open at the end are washed from the end of the queue to its front. Off: The '
        'baskets still open at the end are washed from the front of the queue to its end.'
    ),
    'TOP_FIRST': (
        "On: A load's weights are listed from the last garment in its basket to the first. Off: A load's "
        'weights are listed from the first garment in its basket to the last.'
    ),
    'IGNORE_CASE': (
        'On: Colours are put in lower case before anything else. Off: Colours keep their case, and case '
        'matters.'
    ),
}

def sort_laundry(garments: list[tuple[str, int]], baskets: int, capacity: int) -> list[tuple[str, list[int]]]:
    if IGNORE_CASE:
        garments = [(colour.lower(), weight) for colour, weight in garments]
    queue = {}
    loads = []
    if LOOK_AHEAD:
        coming = [colour for colour, _ in garments]
    for colour, weight in garments:
        if LOOK_AHEAD:
            coming.pop(0)
        if HITCH:
            if weight == 1 and colour not in queue:
                colour = next((other for other in queue if sum(queue[other]) < capacity), colour)
        if colour in queue and sum(queue[colour]) + weight > capacity:
            load = queue.pop(colour)
            if SWAP:
                lightest = min(load)
                if weight > lightest and sum(load) - lightest + weight <= capacity:
                    load[load.index(lightest)] = weight
                    weight = lightest
            loads.append((colour, load))
        if colour not in queue and len(queue) >= baskets:
            options = list(queue)
            if SPARE:
                options = [other for other in options if len(queue[other]) > 1] or options
            if LOOK_AHEAD:
                options = [other for other in options if other not in coming[:1]] or options
            chosen = max(options, key=lambda other: sum(queue[other])) if HEAVIEST else options[0]
            loads.append((chosen, queue.pop(chosen)))
        queue.setdefault(colour, []).append(weight)
        if REFRESH:
            queue[colour] = queue.pop(colour)
        if FULL_GOES:
            if sum(queue[colour]) >= capacity:
                loads.append((colour, queue.pop(colour)))
    loads += list(queue.items())[::-1] if END_FIRST else list(queue.items())
    return [(colour, load[::-1]) for colour, load in loads] if TOP_FIRST else loads


# The generator of its calls.
INPUTS = (
    '`garments` is a non-empty list of pairs of a word in any case and a weight of at least 1, which may '
    'exceed `capacity`, and `baskets` and `capacity` are whole numbers of at least 1.'
)


def generate(rng, size):
    garments = []
    for _ in range(size):
        colour = rng.choice(["white", "white", "white", "dark", "dark", "red", "blue"])
        garments.append((colour.title() if rng.random() < 0.05 else colour, rng.choice([1, 1, 2, 2, 3, 4])))
    return {"garments": garments, "baskets": rng.choice([2, 2, 3]), "capacity": rng.randint(4, 6)}


def generate_wide(rng, size):
    baskets = rng.choice([1, 2, 3, 4, 4, 5, 6]) if size > 6 else rng.randint(1, 4)
    pool = "black grey green cream navy pink yellow turquoise beige purple".split()
    colours = rng.sample(pool, baskets + rng.randint(0, 3))
    capacity = rng.choice([1, 2, 3, 5, 7, 8, 10, 12, 20, 50])
    garments = []
    for _ in range(size):
        colour = rng.choice(colours + colours[:1] * 2)
        colour = rng.choice([colour] * 16 + [colour.title(), colour.upper()])
        weights = [1, capacity // 2, capacity - capacity // 2, rng.randint(1, capacity + 2)]
        weights += [rng.randint(1, capacity // 2 + 1)] * 2
        garments.append((colour, max(1, rng.choice(weights))))
    return {"garments": garments, "baskets": baskets, "capacity": capacity}
