# A model wrote this function with switches, from examples/subjects.txt:216.
SUMMARY = (
    "Follows one bell through a conductor's calls. row is a non-empty text of distinct bells, and the "
    "followed bell starts at the position start, counted from 0. 'up' aims to move it 1 place towards "
    "the end and 'down' 1 place towards the front; 'stay' aims at its own place. An aim beyond an end "
    'of the row is first brought back into the row. The bell then moves to its aim. Returns the row '
    'after each call.'
)
RULES = {
    'MOMENTUM': 'An \'up\' or \'down\' that repeats the call directly before it aims 2 places instead of 1.',
    'DODGE': (
        "A 'stay' directly after a call that moved the bell aims 1 place along the row towards the position "
        'it held before, also if that move went round an end.'
    ),
    'LIE': 'After a call that moved the bell to the first or last place, it does not move at the next call.',
    'NO_REPEAT': (
        'A move is not made if the bell at its aim was also at the aim of each of the last 2 moves that '
        "actually changed the followed bell's place."
    ),
    'OTHERS': (
        "After a 'stay' and any move it causes, the first two side-by-side bells that do not include the "
        'followed bell swap, if there are such.'
    ),
    'CARRY': (
        "Directly after a call at which the bell did not move, for any reason, an 'up' or 'down' aims 1 "
        'place further, on top of any other increase.'
    ),
}
CHOICES = {
    'WRAP': (
        'On: An aim beyond an end continues from the other end. Off: An aim beyond an end stops at that '
        'end.'
    ),
    'SWAP': (
        'On: The bell swaps with the bell at its aim. Off: The bell is taken out and put in at its aim, the '
        'bells between shifting along.'
    ),
    'MARK': (
        "On: The followed bell is shown as '*' in the returned rows. Off: The followed bell is shown as "
        'itself.'
    ),
    'WITH_START': (
        'On: The starting row is returned too, before the others. Off: The starting row is not returned.'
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
def generate(rng, size):
    row = "123456"[:rng.randint(4, 6)]
    calls = []
    for _ in range(size):
        if len(calls) >= 2 and rng.random() < 0.3:
            calls.append(calls[-2])
        else:
            calls.append(rng.choice(["up", "up", "down", "down", "stay"]))
    return {"calls": calls, "row": row, "start": rng.randrange(len(row))}
