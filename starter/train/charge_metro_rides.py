# A model wrote this function with switches, from examples/subjects.txt:228.
SUMMARY = (
    "Charges a metro card's `rides` (line, start minute, end minute) of one day, in the order given. A ride "
    "is normally a transfer if a journey is open and the ride starts within the journey's window, which "
    "normally lasts `window` minutes from the journey's reference time. A transfer joins the open journey, "
    'and any other ride opens a new one. Normally a ride that opens a journey costs `fare`, and a transfer '
    "costs nothing. As the last step, each cost is cut so that the day's total stays at most `cap`. Returns "
    "(start minute of the ride's journey, amount shown) for each ride."
)
RULES = {
    'NO_RETURN': (
        'A ride on a line that the open journey has already used is not a transfer, even if it starts '
        'within the window.'
    ),
    'LONG_RIDE': (
        'Any ride whose end minus start is more than `window` costs 1 more, even a transfer. This is added '
        'after any discount and before the cut to `cap`.'
    ),
    'SECOND_TRANSFER': 'Each transfer of a journey after its first costs 1 more.',
    'GRACE': (
        'Once per day, a ride that would fail to be a transfer only because it starts exactly 1 minute too '
        "late is a transfer. Lateness is measured from the last minute within the journey's window, however "
        'long that window is.'
    ),
    'LONELY': (
        'A ride that opens a journey costs 1 less than `fare`, not below 0, if there is a journey directly '
        'before it and that journey had no transfer.'
    ),
    'EXTEND': "A journey's window is 1 minute longer for each transfer that the journey has had.",
}
CHOICES = {
    'INCLUSIVE': (
        "On: A ride that starts exactly the window's length after the reference time is within the window. "
        "Off: A ride that starts exactly the window's length after the reference time is outside the "
        'window.'
    ),
    'FROM_LATEST': (
        "On: A journey's reference time is the end of its latest ride. Off: A journey's reference time is "
        'the end of its first ride.'
    ),
    'RUNNING': (
        "On: The amount shown for a ride is the day's total so far, this ride included. Off: The amount "
        'shown for a ride is what that ride alone is charged.'
    ),
    'DIRECT_CHANGE': (
        'On: A ride that starts in the very minute the ride before it ends is a transfer, whatever any '
        'other rule says. Off: A ride that starts in the very minute the ride before it ends is judged like '
        'any other.'
    ),
}

def charge_metro_rides(rides: list[tuple[str, int, int]], fare: int, window: int, cap: int) -> list[tuple[int, int]]:
    journey = []
    total = 0
    charges = []
    if GRACE:
        excused = False
    for line, start, end in rides:
        transfer = False
        if journey:
            late = start - (journey[-1][2] if FROM_LATEST else journey[0][2]) - (window if INCLUSIVE else window - 1)
            if EXTEND:
                late -= len(journey) - 1
            if DIRECT_CHANGE:
                transfer = start == journey[-1][2]
            possible = not transfer
            if NO_RETURN:
                if any(ride[0] == line for ride in journey):
                    possible = False
            if GRACE:
                if possible and late == 1 and not excused:
                    transfer = excused = True
            transfer = transfer or (possible and late <= 0)
        cost = 0 if transfer else fare
        if LONELY:
            if not transfer and len(journey) == 1:
                cost = max(0, cost - 1)
        if SECOND_TRANSFER:
            if transfer and len(journey) >= 2:
                cost += 1
        if LONG_RIDE:
            if end - start > window:
                cost += 1
        if not transfer:
            journey = []
        journey.append((line, start, end))
        cost = min(cost, cap - total)
        total += cost
        charges.append((journey[0][1], total if RUNNING else cost))
    return charges


# The generator of its calls.
INPUTS = (
    '`rides` is a non-empty list of (name made of letters and digits, start, end), with whole minutes from '
    '0 to 1439, each end after its start and each start no earlier than the end before it, `fare` and `cap` '
    'are whole numbers of at least 0, and `window` is a whole number of at least 1.'
)


def generate(rng, size):
    window = rng.randint(3, 5)
    rides = []
    clock = rng.randint(0, 5)
    for _ in range(size):
        end = clock + rng.choice([1, 1, 2, 2, window, window + 1])
        rides.append((rng.choice("ABC"), clock, end))
        clock = end + rng.choice([0, 0, 1, 1, 2, window, window + 1, window + 3])
    return {"rides": rides, "fare": rng.randint(3, 4), "window": window, "cap": rng.randint(size + 3, 3 * size + 3)}


def generate_wide(rng, size):
    lines = ["Central", "Victoria", "Red", "Green", "Circle", "M1", "M4", "U2", "Airport", "Northern", "7"]
    lines = rng.sample(lines, rng.randint(2, 7))
    window = rng.randint(1, min(90, 500 // size))
    rides = []
    clock = rng.choice([0] + [rng.randint(0, 1439 - size * (2 * window + 10))] * 9)
    for _ in range(size):
        short = rng.randint(1, 1 + window // 3)
        end = clock + rng.choice([short, short, short, window, window + rng.randint(1, 5)])
        rides.append((rng.choice(lines), clock, end))
        clock = end + rng.choice([0, 1, short, short, window - 1, window, window + 1, window + rng.randint(2, 5)])
    fare = rng.choice([0, 1, 2, 5, 6, 8, 12, 25, 90, 175, 280])
    cap = 0 if rng.random() < 0.03 else rng.randint((fare + 1) * (1 + size // 4), (fare + 1) * (size + 1))
    return {"rides": rides, "fare": fare, "window": window, "cap": cap}
