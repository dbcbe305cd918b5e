# A model wrote this function with switches, from examples/subjects.txt:155.
SUMMARY = (
    'Receives the numbers in `packets` in order of arrival. The expected number starts at `first`. Unless '
    "a rule says otherwise, a packet is rejected as 'old' if it is below the expected number, else as "
    "'copy' if it is in the buffer, else as 'far' if it is too far ahead for the window, whose size is "
    '`window`. Any other packet is buffered. After each arrival, the expected number is delivered from '
    'the buffer and raised by 1 for as long as possible. While the buffer is still overfull, judged by '
    '`capacity`, the missing expected number is given up: it is raised by 1, and delivering goes on. '
    'Returns the delivered numbers and the rejections (number, reason).'
)
RULES = {
    'WIDEN': "The window is 1 larger for a packet that arrives directly after a rejection as 'far'.",
    'LATE': (
        'A packet below the expected number is delivered at once, not rejected, if it is at least `first` and '
        'has not been delivered yet. The expected number and the buffer stay as they are.'
    ),
    'NUDGE': (
        "After a rejection as 'copy', the expected number is given up: it is raised by 1, and delivering goes "
        'on.'
    ),
    'PERSIST': "A packet whose number has been rejected as 'far' before is never too far ahead.",
    'FLUSH': 'After the last arrival, the packets still in the buffer are delivered in rising order.',
    'QUIET': (
        'A rejection is not listed if it has the same number and reason as the rejection made last before it. '
        'This is judged before any sorting, and the rejection still has all its other effects.'
    ),
}
CHOICES = {
    'INCLUSIVE': (
        'On: A packet is too far ahead if it is ahead by more than the size of the window. Off: A packet is '
        'too far ahead if it is ahead by the size of the window or more.'
    ),
    'SKIP': (
        'On: The buffer is overfull when it holds more than `capacity` packets. Off: The buffer is overfull '
        'when it is not empty and holds at least `capacity` packets.'
    ),
    'FROM_HIGHEST': (
        'On: How far a packet is ahead is measured from the highest buffered number, or from the expected '
        'number if the buffer is empty. Off: How far a packet is ahead is always measured from the expected '
        'number.'
    ),
    'BY_NUMBER': (
        'On: The rejections are finally sorted by number, keeping their order on ties. Off: The rejections '
        'stay in the order made.'
    ),
}

def reorder_packets(packets: list[int], first: int, window: int, capacity: int) -> tuple[list[int], list[tuple[int, str]]]:
    expected = first
    buffer = set()
    delivered = []
    rejected = []
    if WIDEN:
        reason = ""
    for number in packets:
        reach = window if INCLUSIVE else window - 1
        if WIDEN:
            if reason == "far":
                reach += 1
        far = number - (max(buffer, default=expected) if FROM_HIGHEST else expected) > reach
        if PERSIST:
            if (number, "far") in rejected:
                far = False
        reason = "old" if number < expected else "copy" if number in buffer else "far" if far else ""
        if LATE:
            if first <= number < expected and number not in delivered:
                delivered.append(number)
                reason = ""
                continue
        if reason:
            rejected.append((number, reason))
        else:
            buffer.add(number)
        if NUDGE:
            if reason == "copy":
                expected += 1
        while expected in buffer or (len(buffer) > capacity if SKIP else len(buffer) >= max(1, capacity)):
            if expected in buffer:
                buffer.remove(expected)
                delivered.append(expected)
            expected += 1
    if FLUSH:
        delivered += sorted(buffer)
    if QUIET:
        rejected = [entry for index, entry in enumerate(rejected) if index == 0 or entry != rejected[index - 1]]
    return delivered, sorted(rejected, key=lambda entry: entry[0]) if BY_NUMBER else rejected


# The generator of its calls.
INPUTS = (
    '`packets` is a non-empty list of whole numbers of at least 0, roughly rising but with gaps, repeats '
    'and some below `first`; `first` is a whole number of at least 0; `window` and `capacity` are whole '
    'numbers of at least 1.'
)


def generate(rng, size):
    first = rng.choice([0, 1, 10])
    packets = []
    for index in range(size):
        if packets and rng.random() < 0.3:
            packets.append(rng.choice(packets[-2:]))
        else:
            packets.append(max(first, first + index * 2 // 3 + rng.choice([-3, -1, 0, 0, 1, 2, 3, 4, 6])))
    return dict(packets=packets, first=first, window=rng.randint(2, 4), capacity=rng.choice([2, 2, 3]))


def generate_wide(rng, size):
    first = rng.choice([0, 1, 5, 40, 100, 997, rng.randint(2, 5000)])
    window = rng.choice([1, 2, 3, 5, 6, 8, 10, 16])
    capacity = rng.randint(1, min(window + 1, 3 + size // 4))
    packets = []
    for index in range(size):
        if packets and rng.random() < 0.25:
            packets.append(rng.choice(packets[-2:]))
        else:
            ahead = rng.choice([-4, -1, 0, 0, 1, 2, rng.randint(1, window), window - 1, window, window + 1, 2 * window])
            packets.append(max(0, first + index * 2 // 3 + ahead))
    return dict(packets=packets, first=first, window=window, capacity=capacity)
