# A model wrote this function with switches, from examples/subjects.txt:37.
SUMMARY = (
    "Orders a courier's stops (house number, parcels) along one street. Starting at house start with a "
    'load of capacity parcels, the courier again and again chooses the nearest remaining stop. If the '
    'load is less than its parcels, the courier first reloads to capacity on the spot, which begins a '
    'new trip; the visit then takes its parcels off the load. Returns the trips as lists of house '
    'numbers, leaving out empty trips.'
)
RULES = {
    'MERGE': (
        'Before the round, stops at the same house are joined into one at the place of the first, adding '
        'their parcels.'
    ),
    'CROSSING': (
        "A stop whose house number differs in parity from the courier's position counts as 2 further away."
    ),
    'TURNING': (
        "A stop that lies against the direction of the courier's latest move to a different house counts as "
        '2 further away; reloading does not reset that direction.'
    ),
    'FIT_FIRST': 'If any remaining stops need no more than the current load, only those are considered.',
    'SHORT_TRIP': 'After a stop that took more than half of capacity, the load is set to 0.',
    'DEPOT': (
        'A reload moves the courier back to start, without changing the direction of the latest move, and '
        'the next stop is then chosen afresh from there with the full load.'
    ),
}
CHOICES = {
    'LOW': (
        'On: Of equally near stops the lower house number is taken. Off: Of equally near stops the higher '
        'house number is taken.'
    ),
    'HEAVY': (
        'On: Of equally near stops, before house numbers are compared, the one with more parcels is taken. '
        'Off: Of equally near stops, before house numbers are compared, the one with fewer parcels is '
        'taken.'
    ),
    'OVERSIZE': (
        'On: A stop with more parcels than capacity, after any joining, counts as needing exactly capacity. '
        'Off: A stop with more parcels than capacity, after any joining, is left out.'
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
def generate(rng, size):
    capacity = rng.randint(4, 6)
    top = 6 + size // 2
    stops = [(rng.randint(1, top), rng.choice([1, 1, 1, 1, 2, 2, 2, capacity - 1, capacity + 1])) for _ in range(size)]
    return dict(stops=stops, start=rng.randint(3, top - 2), capacity=capacity)
