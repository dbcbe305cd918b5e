# A model wrote this function with switches, from examples/subjects.txt:216.
SUMMARY = (
    "Follows one bell through a conductor's `calls`. `row` is a text with one character per bell, and the "
    'followed bell starts at position `start`, counted from 0. Each call gives the bell an aim. Normally '
    "'up' aims 1 place towards the end, 'down' aims 1 place towards the front, and 'stay' aims at the bell's "
    'own place. An aim beyond an end of the row is first brought back into the row. The bell then normally '
    'moves to its aim. Returns a list of texts that holds the row after each call.'
)
RULES = {
    'MOMENTUM': "An 'up' or 'down' that repeats the call directly before it aims 1 place further.",
    'DODGE': (
        "A 'stay' directly after a call that moved the followed bell aims 1 place towards the position that "
        'the bell held before that move. The direction is taken along the row, even if that move went round '
        'an end.'
    ),
    'LIE': (
        'After a call that moved the followed bell to the first or last place, that bell does not move at '
        'the next call.'
    ),
    'NO_REPEAT': (
        'The followed bell does not move if the bell now at its aim was the one at its aim in each of the '
        'last 2 moves that actually changed its place.'
    ),
    'OTHERS': (
        "After a 'stay' and any move it causes, the first two side-by-side bells that do not include the "
        'followed bell swap places, if the row has two like that.'
    ),
    'CARRY': (
        "Directly after a call at which the followed bell did not move, for any reason, an 'up' or 'down' "
        'aims 1 place further, on top of any other increase.'
    ),
}
CHOICES = {
    'WRAP': (
        'On: An aim beyond an end of the row continues from the other end. Off: An aim beyond an end of the '
        'row stops at that end.'
    ),
    'SWAP': (
        'On: The followed bell moves by swapping with the bell at its aim. Off: The followed bell moves by '
        'being taken out and put in at its aim, and the bells between shift along.'
    ),
    'MARK': (
        "On: The followed bell is shown as '*' in the returned rows. Off: The followed bell is shown as "
        'itself.'
    ),
    'WITH_START': (
        'On: The result begins with the row as it is before the first call. Off: The result has no entry for '
        'the row before the first call.'
    ),
}

from typing import Literal


def ring_called_changes(calls: list[Literal["up", "down", "stay"]], row: str, start: int) -> list[str]:
    bells = list(row)
    place = start
    rows = [row] if WITH_START else []
    if DODGE or LIE or CARRY:
        moved = None
    if MOMENTUM:
        previous = None
    if NO_REPEAT:
        partners = []
    for call in calls:
        direction = {"up": 1, "down": -1, "stay": 0}[call]
        step = direction
        if MOMENTUM:
            if call == previous:
                step += direction
            previous = call
        if CARRY:
            if moved == 0:
                step += direction
        if DODGE:
            if call == "stay" and moved:
                step = -1 if moved > 0 else 1
        aim = (place + step) % len(bells) if WRAP else max(0, min(len(bells) - 1, place + step))
        if LIE:
            if moved and place in (0, len(bells) - 1):
                aim = place
        if NO_REPEAT:
            if partners[-2:] == [bells[aim]] * 2:
                aim = place
            if aim != place:
                partners.append(bells[aim])
        if SWAP:
            bells[place], bells[aim] = bells[aim], bells[place]
        else:
            bells.insert(aim, bells.pop(place))
        if DODGE or LIE or CARRY:
            moved = aim - place
        place = aim
        if OTHERS:
            pairs = [i for i in range(len(bells) - 1) if place not in (i, i + 1)]
            if call == "stay" and pairs:
                bells.insert(pairs[0], bells.pop(pairs[0] + 1))
        rows.append("".join(bells))
    return [line.replace(row[start], "*") for line in rows] if MARK else rows


# The generator of its calls.
INPUTS = (
    "`calls` is a non-empty list of 'up', 'down' and 'stay', `row` is a text of at least 2 distinct digits "
    'or capital letters in any order, and `start` is a position in `row`, counted from 0.'
)


def generate(rng, size):
    row = "123456"[:rng.randint(4, 6)]
    calls = []
    for _ in range(size):
        if len(calls) >= 2 and rng.random() < 0.3:
            calls.append(calls[-2])
        else:
            calls.append(rng.choice(["up", "up", "down", "down", "stay"]))
    return {"calls": calls, "row": row, "start": rng.randrange(len(row))}


def generate_wide(rng, size):
    bells = rng.choice(["1234567890ETABCD", "1234567890ETABCD", "CDEFGABHJKLMNPQR"])
    bells = list(bells[:rng.choice([2, 3, 5, 7, 8, 8, 10, 12, 16])])
    if rng.random() < 0.5:
        rng.shuffle(bells)
    choices = ["up", "up", "down", "down", "stay"] + rng.choice([[], ["up", "up"], ["down", "down"]])
    calls = []
    for _ in range(size):
        calls.append(calls[-2] if len(calls) >= 2 and rng.random() < 0.3 else rng.choice(choices))
    return {"calls": calls, "row": "".join(bells), "start": rng.randrange(len(bells))}
