# A model wrote this function with switches, from examples/subjects.txt:155.
SUMMARY = (
    'Receives packet numbers in order of arrival, expecting first at the start. A packet is rejected as '
    "'old' if it is below the expected number, else as 'copy' if it is in the buffer, else as 'far' if "
    'it is too far ahead, judged by window. Any other packet is buffered, and then the expected number '
    'is delivered from the buffer and raised by 1 for as long as possible. Returns the delivered '
    'numbers and the rejections (number, reason).'
)
RULES = {
    'WIDEN': 'The window is 1 larger for a packet that arrives directly after a rejection as \'far\'.',
    'LATE': (
        'A packet below the expected number that is at least first and has not been delivered is delivered '
        'at once instead of being rejected; the expected number and the buffer stay as they are.'
    ),
    'NUDGE': (
        "After a rejection as 'copy', the receiver gives up on the expected number, raises it by 1 and "
        'delivers what it then can.'
    ),
    'PERSIST': 'A packet whose number has been rejected as \'far\' before is never too far ahead.',
    'FLUSH': 'After the last arrival, the packets still in the buffer are delivered in rising order.',
    'QUIET': (
        'A rejection with the same number and reason as the latest listed rejection, in the order made and '
        'before any sorting, is not listed again, but has all its other effects.'
    ),
}
CHOICES = {
    'INCLUSIVE': (
        'On: A packet exactly window above the expected number is not too far. Off: A packet exactly window '
        'above the expected number is too far.'
    ),
    'SKIP': (
        'On: After each arrival and its deliveries, while the buffer holds more than capacity packets, the '
        'missing expected number is given up (raised by 1) and delivering goes on. Off: After each arrival '
        'and its deliveries, while the buffer is not empty and holds at least capacity packets, the missing '
        'expected number is given up (raised by 1) and delivering goes on.'
    ),
    'FROM_HIGHEST': (
        'On: For the window, the highest buffered number, if there is one, stands in for the expected '
        'number. Off: The window is always measured from the expected number.'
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
def generate(rng, size):
    first = rng.choice([0, 1, 10])
    packets = []
    for index in range(size):
        if packets and rng.random() < 0.3:
            packets.append(rng.choice(packets[-2:]))
        else:
            packets.append(max(first, first + index * 2 // 3 + rng.choice([-3, -1, 0, 0, 1, 2, 3, 4, 6])))
    return dict(packets=packets, first=first, window=rng.randint(2, 4), capacity=rng.choice([2, 2, 3]))
