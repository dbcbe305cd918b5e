# A model wrote this function with switches, from examples/subjects.txt:19.
SUMMARY = (
    'Reads a log of space-separated tokens and decides a greenhouse vent, which starts closed. A plain '
    "number, written in digits only, is a temperature, '+n' or '-n' with a whole number n is a change "
    "from the reference, which starts at 0, and '=' repeats the latest temperature, 0 at first; other "
    'tokens, including numbers with a decimal point, are ignored. The vent should be open when the '
    'temperature is hot, judged by threshold, and closed otherwise. Returns (temperature, whether the '
    'vent is open) for each reading.'
)
RULES = {
    'HYSTERESIS': 'While the vent is open, the threshold is 2 lower.',
    'TREND': (
        "An '=' adds the difference between the two latest temperatures to the latest one, if there are "
        'two.'
    ),
    'COOLING': (
        "A temperature written as '+n' or '-n' is 1 lower if the vent is open when it is read, and the "
        'lowered value counts for all purposes.'
    ),
    'HOLD': (
        'The vent cannot move at the reading directly after one at which it moved, whatever else applies; '
        'that reading is still judged hot or not.'
    ),
    'SURGE': 'A reading that is more than 2 above the previous temperature counts as hot.',
    'CONFIRM': (
        'An open vent stays open at a reading that is not hot if the reading before it was itself hot, by '
        'the threshold then in force or by a sudden rise.'
    ),
}
CHOICES = {
    'AT_THRESHOLD': (
        'On: A temperature equal to the threshold is hot. Off: Only a temperature above the threshold is '
        'hot.'
    ),
    'CHAINED': (
        'On: The reference for changes is the latest temperature. Off: The reference for changes is the '
        'latest plain number.'
    ),
    'STATE_AFTER': (
        "On: Each reading is reported with the vent's state after its decision. Off: Each reading is "
        "reported with the vent's state before its decision."
    ),
    'SIGNED_START': (
        "On: Changes and '=' before the first plain number are read as usual. Off: Changes and '=' before "
        'the first plain number are ignored.'
    ),
}

import re


def decide_vents_from_log(log: str, threshold: int) -> list[tuple[int, bool]]:
    readings = []
    reference = 0
    is_open = False
    if HOLD:
        moved = False
    if CONFIRM:
        was_hot = False
    for token in log.split():
        if not re.fullmatch(r"[+-]?[0-9]+|=", token):
            continue
        if not SIGNED_START:
            if not readings and not token.isdigit():
                continue
        if token == "=":
            temperature = readings[-1][0] if readings else 0
            if TREND:
                if len(readings) >= 2:
                    temperature += readings[-1][0] - readings[-2][0]
        elif token.isdigit():
            temperature = reference = int(token)
        else:
            temperature = reference + int(token)
            if COOLING:
                if is_open:
                    temperature -= 1
        if CHAINED:
            reference = temperature
        limit = threshold
        if HYSTERESIS:
            if is_open:
                limit -= 2
        hot = temperature >= limit if AT_THRESHOLD else temperature > limit
        if SURGE:
            if readings and temperature - readings[-1][0] > 2:
                hot = True
        if CONFIRM:
            hot, was_hot = hot or (is_open and was_hot), hot
        if HOLD:
            if moved:
                hot = is_open
            moved = hot != is_open
        readings.append((temperature, hot if STATE_AFTER else is_open))
        is_open = hot
    return readings


# The generator of its calls.
def generate(rng, size):
    threshold = rng.randint(20, 26)
    tokens = []
    for i in range(size):
        roll = rng.random()
        if roll < (0.45 if i else 0.85):
            tokens.append(str(threshold + rng.choice([-6, -4, -3, -2, -1, 0, 0, 1, 2])))
        elif roll < 0.82 or roll > 0.95:
            tokens.append(rng.choice(["+1", "+2", "+3", "-1", "-2", "-3"]))
        else:
            tokens.append("=")
    return dict(log=" ".join(tokens), threshold=threshold)
