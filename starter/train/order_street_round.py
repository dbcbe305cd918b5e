# A model wrote this function with switches, from examples/subjects.txt:37.
SUMMARY = (
    "Orders a courier's `stops` (house number, parcels) along one street. The courier starts at house "
    '`start` with a load of `capacity` parcels, and again and again chooses a remaining stop, normally the '
    "nearest by house number. If the load is less than that stop's parcels, the courier first reloads to "
    '`capacity`, normally on the spot, which begins a new trip. A visit moves the courier to the stop and '
    'takes its parcels off the load. Returns the trips in order, as lists of house numbers, leaving out '
    'empty trips.'
)
RULES = {
    'MERGE': (
        'Before the round, stops at the same house are joined into one stop with the sum of their parcels.'
    ),
    'CROSSING': (
        "A stop counts as 2 further away if one of its house number and the courier's is odd and the other "
        'is even.'
    ),
    'TURNING': (
        "A stop counts as 2 further away if it lies against the direction of the courier's latest move to a "
        'stop at a different house. Reloading does not reset that direction.'
    ),
    'FIT_FIRST': (
        'If any remaining stops need no more than the current load, the courier chooses among those only.'
    ),
    'SHORT_TRIP': 'After a stop that took more than half of `capacity`, the load is set to 0.',
    'DEPOT': (
        'A reload takes the courier back to `start`, and the next stop is chosen afresh from there with the '
        'full load. Going back does not count as a move in any direction.'
    ),
}
CHOICES = {
    'LOW': (
        'On: Of equally near stops with equally many parcels, the one with the lower house number is taken. '
        'Off: Of equally near stops with equally many parcels, the one with the higher house number is '
        'taken.'
    ),
    'HEAVY': (
        'On: Of equally near stops, before house numbers are compared, the one with more parcels is taken. '
        'Off: Of equally near stops, before house numbers are compared, the one with fewer parcels is taken.'
    ),
    'OVERSIZE': (
        'On: A stop with more parcels than `capacity`, after any joining of stops, counts as having exactly '
        '`capacity` parcels. Off: A stop with more parcels than `capacity`, after any joining of stops, is '
        'left out.'
    ),
    'LOADING_ORDER': (
        'On: Each trip is listed in loading order, last stop first. Off: Each trip is listed in visiting '
        'order.'
    ),
}

def order_street_round(stops: list[tuple[int, int]], start: int, capacity: int) -> list[list[int]]:
    if MERGE:
        totals = {}
        for house, parcels in stops:
            totals[house] = totals.get(house, 0) + parcels
        stops = list(totals.items())
    remaining = [(house, min(parcels, capacity)) for house, parcels in stops] if OVERSIZE else [stop for stop in stops if stop[1] <= capacity]
    trips = [[]]
    position, load = start, capacity
    if TURNING:
        heading = 0
    while remaining:
        distances = {stop: abs(stop[0] - position) for stop in remaining}
        if FIT_FIRST:
            distances = {stop: distance for stop, distance in distances.items() if stop[1] <= load} or distances
        if CROSSING:
            for stop in distances:
                distances[stop] += 2 * ((stop[0] - position) % 2)
        if TURNING:
            for stop in distances:
                if (stop[0] - position) * heading < 0:
                    distances[stop] += 2
        house, parcels = min(distances, key=lambda stop: (distances[stop], -stop[1] if HEAVY else stop[1], stop[0] if LOW else -stop[0]))
        if parcels > load:
            trips.append([])
            load = capacity
            if DEPOT:
                position = start
                continue
        remaining.remove((house, parcels))
        trips[-1].append(house)
        load -= parcels
        if SHORT_TRIP:
            if 2 * parcels > capacity:
                load = 0
        if TURNING:
            heading = house - position or heading
        position = house
    return [trip[::-1] if LOADING_ORDER else trip for trip in trips if trip]


# The generator of its calls.
INPUTS = (
    '`stops` is a non-empty, unsorted list of pairs of a house number, which may repeat, and a number of '
    'parcels, which may exceed `capacity`, and these numbers, `start` and `capacity` are all whole numbers '
    'of at least 1.'
)


def generate(rng, size):
    capacity = rng.randint(4, 6)
    top = 6 + size // 2
    parcels = [1, 1, 1, 1, 2, 2, 2, capacity - 1, capacity + 1]
    stops = [(rng.randint(1, top), rng.choice(parcels)) for _ in range(size)]
    return dict(stops=stops, start=rng.randint(3, top - 2), capacity=capacity)


def generate_wide(rng, size):
    capacity = rng.choice([1, 2, 3, 7, 8, 10, 12, 20, 35, 60])
    first = rng.choice([1, 1, 1, 20, 95, 240])
    last = first + (4 + size // 2) * rng.choice([1, 1, 1, 2, 5])
    stops = []
    for _ in range(size):
        small = rng.randint(1, 1 + capacity // 3)
        large = rng.choice([capacity // 2 + 1, rng.randint(1, capacity), capacity, capacity + small])
        stops.append((rng.randint(first, last), small if rng.random() < 0.7 else large))
    return dict(stops=stops, start=rng.choice([first, *rng.choices(range(first, last + 3), k=4)]), capacity=capacity)
