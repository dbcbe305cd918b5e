# A model wrote this function with switches, from examples/subjects.txt:186.
SUMMARY = (
    "Shares a station's power among cars (name, arrival hour, units needed) over the given number of "
    'hours, counted from 0; each hour has power units. Each hour the cars that have arrived and still '
    'need units are served in order of need, each getting the least of its need, max_rate and the power '
    'left in that hour. Returns for each car, in input order, its name and the units it got in each '
    'hour.'
)
RULES = {
    'SOFT_START': (
        "In hour 0, or if it got nothing in the hour before, a car's rate limit is half of max_rate, "
        'rounded up.'
    ),
    'STARVED_FIRST': (
        'From hour 1 on, cars that already counted as arrived in the hour before and got nothing in it are '
        'served before all others, otherwise keeping the order.'
    ),
    'BUFFER': (
        'Half of the power left unused in an hour, including any added to that hour, is added to the next '
        'hour, rounded down.'
    ),
    'NO_TRICKLE': (
        'After all other limits, a car that would get exactly 1 unit but needs more gets nothing, unless '
        'its own rate limit in that hour is 1.'
    ),
    'COOL_DOWN': (
        'If a car got exactly max_rate in the hour before, its rate limit is 1 less than max_rate, but at '
        'least 1.'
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
        'On: A car counts as arrived from its arrival hour. Off: A car counts as arrived from the hour '
        'after its arrival hour.'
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
def generate(rng, size):
    hours = rng.randint(4, 5)
    cars = [(f"c{i + 1}", rng.choice([0, 0, 1, 1, 2]), rng.choice([2, 3, 5, 5, 8, 8, 12])) for i in range(size)]
    return dict(cars=cars, power=rng.randint(4, 7) + size // 3, max_rate=rng.randint(3, 4), hours=hours)
