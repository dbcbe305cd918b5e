# A model wrote this function with switches, from examples/subjects.txt:186.
SUMMARY = (
    "Shares a charging station's power among `cars` (name, arrival hour, units needed) for `hours` "
    'hours, counted from 0. Each hour normally has `power` units. In each hour the cars that count as '
    'arrived and still need units are served one by one, normally in order of remaining need. A car '
    'normally gets the least of its remaining need, its rate limit and the power left in that hour. The '
    'rate limit is `max_rate` unless a rule lowers it. Returns for each car, in input order, its name '
    'and a list of the units it got hour by hour.'
)
RULES = {
    'SOFT_START': (
        "A car's rate limit is half of `max_rate`, rounded up, in hour 0 and whenever it got nothing in the "
        'hour before.'
    ),
    'STARVED_FIRST': (
        'From hour 1 on, cars that already counted as arrived in the hour before and got nothing in it are '
        'served before all others. Both groups keep their usual order.'
    ),
    'BUFFER': (
        'Half of the power left unused in an hour, rounded down, is added to the next hour. Unused power '
        'that was itself added in this way counts too.'
    ),
    'NO_TRICKLE': (
        'After all other limits, a car that would get exactly 1 unit but needs more gets nothing, unless its '
        'own rate limit in that hour is 1.'
    ),
    'COOL_DOWN': (
        'If a car got exactly `max_rate` in the hour before, its rate limit is `max_rate` - 1, but at least '
        '1.'
    ),
    'LEAVE_SOME': (
        "A car that is not the last in the hour's serving order takes at most half the power left, rounded "
        'up.'
    ),
}
CHOICES = {
    'NEEDIEST': (
        'On: Cars with the largest remaining need are served first. Off: Cars with the smallest remaining '
        'need are served first.'
    ),
    'FIRST_LISTED': (
        'On: With equal needs the car listed first is served first. Off: With equal needs the car listed '
        'last is served first.'
    ),
    'SAME_HOUR': (
        'On: A car counts as arrived from its arrival hour. Off: A car counts as arrived from the hour after '
        'its arrival hour.'
    ),
    'TRIM': (
        "On: Zeros at the end of each car's list are left out. Off: Each car's list has an entry for every "
        'hour.'
    ),
}

def share_charging_power(cars: list[tuple[str, int, int]], power: int, max_rate: int, hours: int) -> list[tuple[str, list[int]]]:
    needs = [need for _, _, need in cars]
    starts = [arrival if SAME_HOUR else arrival + 1 for _, arrival, _ in cars]
    given = [[0] * hours for _ in cars]
    if BUFFER:
        left = 0
    for hour in range(hours):
        left = power + left // 2 if BUFFER else power
        order = [i for i, need in enumerate(needs) if need > 0 and starts[i] <= hour]
        order.sort(key=lambda i: (-needs[i] if NEEDIEST else needs[i], i if FIRST_LISTED else -i))
        if STARVED_FIRST:
            order.sort(key=lambda i: not (hour > 0 and starts[i] < hour and given[i][hour - 1] == 0))
        for i in order:
            rate = max_rate
            if SOFT_START:
                if hour == 0 or given[i][hour - 1] == 0:
                    rate = (max_rate + 1) // 2
            if COOL_DOWN:
                if hour > 0 and given[i][hour - 1] == max_rate:
                    rate = min(rate, max(1, max_rate - 1))
            units = min(needs[i], rate, left)
            if LEAVE_SOME:
                if i != order[-1]:
                    units = min(units, (left + 1) // 2)
            if NO_TRICKLE:
                if units == 1 and needs[i] > 1 and rate > 1:
                    units = 0
            given[i][hour] = units
            needs[i] -= units
            left -= units
    if TRIM:
        for row in given:
            while row and row[-1] == 0:
                row.pop()
    return [(car[0], row) for car, row in zip(cars, given)]


# The generator of its calls.
INPUTS = (
    '`cars` is a non-empty list, in any order, of triples of a unique lower-case name, a whole number '
    'from 0 to `hours` and a whole number of at least 0, and `power`, `max_rate` and `hours` are whole '
    'numbers of at least 1.'
)


def generate(rng, size):
    names = "kia audi bmw fiat ford seat mini opel saab jeep volvo tesla mazda honda skoda lexus dacia smart mg byd"
    hours = rng.randint(4, 5)
    cars = []
    for name in rng.sample(names.split(), size):
        cars.append((name, rng.choice([0, 0, 1, 1, 2]), rng.choice([2, 3, 5, 5, 8, 8, 12])))
    return dict(cars=cars, power=rng.randint(4, 7) + size // 3, max_rate=rng.randint(3, 4), hours=hours)


def generate_wide(rng, size):
    names = "taxi van leaf ioniq polestar zoe bolt kona niro enyaq taycan prius shuttle courier kangoo corsa golf"
    names += " rivian lucid twingo panda megane ariya minibus pickup camper soul volt spark transit partner berlingo"
    hours = rng.choice([1, 2, 3, 5, 6, 7, 8, 10, 12])
    rate = rng.choice([1, 2, 3, 5, 6, 7, 11, 22, 50])
    needs = [0] + [rng.randint(1, rate * (hours // 2 + 2)) for _ in range(2 + size // 4)] * 4
    cars = []
    for name in rng.sample(names.split(), size):
        cars.append((name, rng.choice([0, rng.randint(0, hours // 2), rng.randint(0, hours)]), rng.choice(needs)))
    power = rng.randint((rate + 1) // 2, rate * (2 + size // 6)) + rng.randint(0, 1)
    return dict(cars=cars, power=power, max_rate=rate, hours=hours)
