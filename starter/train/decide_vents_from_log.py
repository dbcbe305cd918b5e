# A model wrote this function with switches, from examples/subjects.txt:19.
SUMMARY = (
    'Reads a `log` of space-separated tokens and decides a greenhouse vent, which starts closed. Three '
    'kinds of token normally give a reading. A plain number, written in digits only, is a temperature. A '
    "change, '+n' or '-n' with a whole number n, is added to the reference, which starts at 0. An '=' "
    'normally repeats the latest temperature, 0 at first. Other tokens, including numbers with a decimal '
    'point, are ignored. Each reading is normally judged hot or not by `threshold`, and the vent is '
    'normally set open if it is hot and closed if not. Returns (temperature, whether the vent is open) '
    'for each reading.'
)
RULES = {
    'HYSTERESIS': 'While the vent is open, `threshold` counts as 2 lower.',
    'TREND': (
        "If there have been at least two readings, an '=' gives the latest temperature plus the step from "
        'the temperature before it to the latest one. That step may be negative.'
    ),
    'COOLING': (
        "A temperature written as '+n' or '-n' is 1 lower if the vent is open when it is read. The "
        'lowered value counts for all purposes.'
    ),
    'HOLD': (
        'The vent cannot move at the reading directly after one at which it moved, whatever else applies. '
        'The reading at which it is held is still judged hot or not.'
    ),
    'SURGE': "A reading that is more than 2 above the previous reading's temperature counts as hot.",
    'CONFIRM': (
        'An open vent stays open at a reading that is not hot if the reading directly before was judged '
        'hot, under whichever rule. Keeping the vent open does not make a reading hot.'
    ),
}
CHOICES = {
    'AT_THRESHOLD': (
        'On: A temperature at or above the threshold is hot. Off: A temperature above the threshold is '
        'hot, but being equal to it is not enough.'
    ),
    'CHAINED': (
        'On: The reference for changes is the latest temperature. Off: The reference for changes is the '
        'latest plain number.'
    ),
    'STATE_AFTER': (
        "On: Each reading is reported with the vent's state after the decision for that reading. Off: "
        "Each reading is reported with the vent's state before the decision for that reading."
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
INPUTS = (
    "`log` is a non-empty text of space-separated tokens, each '=', a whole number of at least 0 with or "
    "without '+' or '-' before it, or now and then a word or a number with a decimal point, and "
    '`threshold` is a whole number of at least 0.'
)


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


def generate_wide(rng, size):
    threshold = rng.choice([rng.randint(0, 6), rng.randint(7, 19), rng.randint(27, 40), rng.randint(70, 105)])
    spread = rng.choice([3, 3, 5, 8, 15])
    notes = ["error", "offline", "reset", "noon", "sensor", "calibrating", "OK", "rain", f"{threshold}.5", "+0.5"]
    tokens = []
    for _ in range(size):
        plain = str(max(0, threshold + rng.randint(-spread - 2, spread)))
        change = rng.choice("+-") + str(rng.randint(0, spread))
        tokens.append(rng.choice([plain] * 5 + [change] * 4 + ["=", "=", rng.choice(notes)]))
    return dict(log=" ".join(tokens), threshold=threshold)
