# A model wrote this function with switches, from examples/subjects.txt:123.
SUMMARY = (
    'Labels the `heights` of a trail, walking from one end to the other. The height at which the walk begins '
    'is the first reference, and each later height is labelled by its change from the reference. Normally a '
    "rise that is large enough, judged by `threshold`, is 'up', and a fall that is large enough is 'down'. "
    "Anything else is 'flat'. A point that is not 'flat' becomes the reference. Returns (height, label, "
    'total) for each labelled point in walking order, where total is normally the running sum of the changes '
    "labelled 'up'."
)
RULES = {
    'SPIKES': (
        'Before any labelling, each inner height that is more than `threshold` above both its given '
        'neighbours is lowered to the higher of them. The lowered height is used everywhere, also in the '
        'result.'
    ),
    'MOMENTUM': (
        "For a rise directly after a point labelled 'up', or a fall directly after one labelled 'down', the "
        'threshold is 1 lower, but at least 1.'
    ),
    'CONFIRM_TURN': (
        "A fall is 'flat' if the latest label other than 'flat' was 'up' and the next height is above the "
        "current one. A rise is 'flat' if the latest label other than 'flat' was 'down' and the next height "
        'is below the current one. This does not apply to the last point.'
    ),
    'REST': "Every point labelled 'flat' directly after another point labelled 'flat' becomes the reference.",
    'STEEP': "A change labelled 'up' counts at most twice the given `threshold` towards the total.",
    'NEW_GROUND': (
        "A point labelled 'up' that is higher than all heights before it adds 1 more to the total, on top of "
        'whatever its change counts.'
    ),
}
CHOICES = {
    'AT_THRESHOLD': (
        'On: A rise or fall is large enough if its size is at least the threshold. Off: A rise or fall is '
        'large enough only if its size is above the threshold.'
    ),
    'RESET_ON_DOWN': "On: A 'down' sets the total back to 0. Off: The total carries on over a 'down'.",
    'RETURN_TRIP': (
        'On: The trail is walked from the last of `heights` to the first. Off: The trail is walked from the '
        'first of `heights` to the last.'
    ),
    'WITH_START': (
        "On: The result starts with the height at which the walk begins, as 'flat' with total 0. This counts "
        'as no label for any rule. Off: The height at which the walk begins is not listed.'
    ),
}

def label_trail_heights(heights: list[int], threshold: int) -> list[tuple[int, str, int]]:
    if not heights:
        return []
    if RETURN_TRIP:
        heights = heights[::-1]
    if SPIKES:
        heights = [max(heights[i - 1], heights[i + 1]) if 0 < i < len(heights) - 1 and height - max(heights[i - 1], heights[i + 1]) > threshold else height for i, height in enumerate(heights)]
    reference = heights[0]
    total = 0
    rows = []
    if CONFIRM_TURN:
        trend = "flat"
    for i in range(1, len(heights)):
        change = heights[i] - reference
        label = "up" if change > 0 else "down"
        needed = threshold
        if MOMENTUM:
            if rows and rows[-1][1] == label:
                needed = max(1, needed - 1)
        if (abs(change) < needed if AT_THRESHOLD else abs(change) <= needed):
            label = "flat"
        if CONFIRM_TURN:
            if trend not in ("flat", label) and i + 1 < len(heights) and (heights[i + 1] - heights[i]) * change < 0:
                label = "flat"
            if label != "flat":
                trend = label
        if label != "flat":
            reference = heights[i]
        if REST:
            if label == "flat" and rows and rows[-1][1] == "flat":
                reference = heights[i]
        if label == "up":
            total += min(change, 2 * threshold) if STEEP else change
            if NEW_GROUND:
                if heights[i] > max(heights[:i]):
                    total += 1
        if RESET_ON_DOWN:
            if label == "down":
                total = 0
        rows.append((heights[i], label, total))
    return [(heights[0], "flat", 0)] + rows if WITH_START else rows


# The generator of its calls.
INPUTS = (
    '`heights` is a non-empty list of whole numbers, which may repeat and may be 0 or negative, and '
    '`threshold` is a whole number of at least 1.'
)


def generate(rng, size):
    threshold = rng.randint(2, 3)
    heights = [rng.randint(50, 80)]
    direction = rng.choice([-1, 1])
    while len(heights) < size:
        if rng.random() < 0.4:
            direction = -direction
        steps = [0, 1, 1, threshold - 1, threshold, threshold + 1, threshold + 2, 2 * threshold + 2]
        heights.append(heights[-1] + direction * rng.choice(steps))
    return dict(heights=heights, threshold=threshold)


def generate_wide(rng, size):
    threshold = rng.choice([1, 1, 2, 4, 5, 6, 8, 10, 15, 25, 50])
    heights = [rng.choice([0, rng.randint(-40, 40), rng.randint(100, 900), rng.randint(1000, 3500)])]
    direction = rng.choice([-1, 1])
    while len(heights) < size:
        if rng.random() < 0.4:
            direction = -direction
        steps = [0, 1, threshold // 2, threshold - 1, threshold, threshold + 1, rng.randint(threshold, 4 * threshold)]
        heights.append(heights[-1] + direction * rng.choice(steps + [rng.randint(1, 3 * threshold)]))
    return dict(heights=heights, threshold=threshold)
