# A model wrote this function with switches, from examples/subjects.txt:228.
SUMMARY = (
    "Charges a metro card's rides (line, start minute, end minute) of one day, in the order given. A "
    'ride is a transfer if there is an open journey and the ride starts within window minutes of the '
    "journey's reference time; otherwise it opens a new journey. A ride that opens a journey costs "
    "fare, and a transfer costs nothing. Each cost is finally cut so that the day's total stays at most "
    "cap. Returns (start minute of the ride's journey, amount charged) for each ride."
)
RULES = {
    'NO_RETURN': 'A ride on a line that the open journey has already used is not a transfer.',
    'LONG_RIDE': (
        'Any ride, a transfer too, whose end minus start exceeds the given window costs 1 more, added after '
        'any discount and before the cap.'
    ),
    'SECOND_TRANSFER': 'Each transfer of a journey after its first costs 1 more.',
    'GRACE': (
        'Once per day, a ride that is not a transfer otherwise, and misses it only by starting exactly 1 '
        'minute after the latest allowed start, any extension included, is a transfer.'
    ),
    'LONELY': (
        'A ride that opens a journey costs 1 less than fare, not below 0, if there is a journey directly '
        'before it and that had no transfer.'
    ),
    'EXTEND': 'A journey\'s window for transfers is 1 longer for each transfer it has had.',
}
CHOICES = {
    'INCLUSIVE': (
        'On: A start exactly window minutes after the reference time is within the window. Off: Only an '
        'earlier start is within the window.'
    ),
    'FROM_LATEST': (
        "On: The reference time is the end of the journey's latest ride. Off: The reference time is the end "
        "of the journey's first ride."
    ),
    'RUNNING': 'On: Each amount is shown as the day\'s total so far. Off: Each amount is shown on its own.',
    'DIRECT_CHANGE': (
        'On: A ride that starts in the very minute the ride before it ends is a transfer whatever else '
        'applies. Off: Such a ride is judged like any other.'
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
def generate(rng, size):
    window = rng.randint(3, 5)
    rides = []
    clock = rng.randint(0, 5)
    for _ in range(size):
        end = clock + rng.choice([1, 1, 2, 2, window, window + 1])
        rides.append((rng.choice("ABC"), clock, end))
        clock = end + rng.choice([0, 0, 1, 1, 2, window, window + 1, window + 3])
    return {"rides": rides, "fare": rng.randint(3, 4), "window": window, "cap": rng.randint(size + 3, 3 * size + 3)}
