# A model wrote this function with switches, from examples/subjects.txt:199.
SUMMARY = (
    'Sorts garments (colour, weight) in order into baskets, of which at most baskets (at least 1) are '
    'open, kept in a queue. A garment joins the open basket of its colour; if that would take the total '
    'weight above capacity, the basket is washed first. A washed basket leaves the queue. A garment '
    'without a basket opens one at the end of the queue, whatever its weight, after one basket has been '
    "washed if the queue is full. At the end the open baskets are washed. Returns the loads (basket's "
    'colour, weights in order) in washing order.'
)
RULES = {
    'REFRESH': 'A basket that gets a garment moves to the end of the queue.',
    'FULL_GOES': 'A basket whose weight is at least capacity after getting a garment is washed at once.',
    'HITCH': (
        'A garment of weight 1 with no basket of its colour joins the frontmost basket that has room for '
        'it, if any.'
    ),
    'SWAP': (
        "A garment that would overfill its colour's basket first takes the place of the basket's lightest "
        'garment (the first on ties), if it is heavier and the basket then stays within capacity; the '
        'basket is washed, and the lighter garment opens a new basket of that colour, never joining '
        'another.'
    ),
    'SPARE': (
        'When a basket must be washed to free a place, baskets with a single garment are not considered, '
        'unless all are such.'
    ),
    'LOOK_AHEAD': (
        'When a basket must be washed to free a place, the basket of the colour of the garment after the '
        'current one is set aside just before the pick, if another is still considered.'
    ),
}
CHOICES = {
    'HEAVIEST': (
        'On: To free a place, the heaviest considered basket is washed, the frontmost on ties. Off: To free '
        'a place, the frontmost considered basket is washed.'
    ),
    'END_FIRST': (
        'On: The final baskets are washed from end to front. Off: The final baskets are washed from front '
        'to end.'
    ),
    'TOP_FIRST': (
        "On: A load's weights are listed latest first. Off: A load's weights are listed earliest first."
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
def generate(rng, size):
    garments = []
    for _ in range(size):
        colour = rng.choice(["white", "white", "white", "dark", "dark", "red", "blue"])
        garments.append((colour.title() if rng.random() < 0.05 else colour, rng.choice([1, 1, 2, 2, 3, 4])))
    return {"garments": garments, "baskets": rng.choice([2, 2, 3]), "capacity": rng.randint(4, 6)}
