# A model wrote this function with switches, from examples/subjects.txt:123.
SUMMARY = (
    'Labels each height of a trail after the first by its change from a reference height, which starts '
    "as the first height. A rise that is large enough, judged by threshold (at least 1), is 'up', such "
    "a fall is 'down', and anything else is 'flat'. A point that is not flat becomes the reference. "
    'Returns (height, label, total) for each labelled point, where total is the running sum of the '
    "changes labelled 'up'."
)
RULES = {
    'SPIKES': (
        'Before anything else, each inner height that is more than threshold above both its given '
        'neighbours is lowered to the higher of them, and is reported so.'
    ),
    'MOMENTUM': (
        'The threshold is 1 lower, but at least 1, for a change in the direction of the label directly '
        'before.'
    ),
    'CONFIRM_TURN': (
        "A change against the latest label that was not 'flat', if there is one, is 'flat' if the next "
        'height exists and lies strictly back against that change from the current height.'
    ),
    'REST': (
        "A point labelled 'flat' directly after another point labelled 'flat' becomes the reference, also "
        'for each further one in the run.'
    ),
    'STEEP': 'A change labelled \'up\' counts at most twice the given threshold towards the total.',
    'NEW_GROUND': (
        "A point labelled 'up' that is higher than all heights before it adds 1 more to the total, after "
        'any cap.'
    ),
}
CHOICES = {
    'AT_THRESHOLD': (
        'On: A change equal to the threshold is large enough. Off: Only a change above the threshold is '
        'large enough.'
    ),
    'RESET_ON_DOWN': 'On: A \'down\' sets the total back to 0. Off: The total carries on over a \'down\'.',
    'RETURN_TRIP': (
        'On: The heights are reversed at the very start. Off: The heights are taken in the given order.'
    ),
    'WITH_START': (
        "On: The result begins with the first height as 'flat' with total 0, which counts as no label for "
        'any rule. Off: The first height is not listed.'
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
def generate(rng, size):
    threshold = rng.randint(2, 3)
    heights = [rng.randint(50, 80)]
    direction = rng.choice([-1, 1])
    while len(heights) < size:
        if rng.random() < 0.4:
            direction = -direction
        heights.append(heights[-1] + direction * rng.choice([0, 1, 1, threshold - 1, threshold, threshold + 1, threshold + 2, 2 * threshold + 2]))
    return dict(heights=heights, threshold=threshold)
