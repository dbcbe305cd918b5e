# A model wrote this function with switches, from examples/subjects.txt:213.
SUMMARY = (
    "Labels a Morse key's `presses` (duration, pause after it). Whether a press or a pause is long "
    'normally depends on how it compares with twice the unit, which starts as `unit`. A long press has '
    "the sign '-', and any other press '.'. A press that is number `max_signs` or later in its letter, "
    'counted from 1, gets a mark after its sign. A long pause ends the letter, and normally adds a space '
    'to the end of the label. Returns the labels, normally one for each press.'
)
RULES = {
    'BOUNCE': (
        'Before all else, each press that follows a pause of exactly 1 is joined to the press before it, so '
        'a chain of them becomes one press with one label. Its duration is the sum of the durations and the '
        'pauses between them, and it keeps the last pause.'
    ),
    'ADAPT': (
        "After a press with the sign '.' and its pause have been judged, the unit moves 1 towards that "
        "press's duration, unless they are equal."
    ),
    'CONTRAST': (
        'A press that is more than twice as long as the press directly before it in the same letter counts '
        'as long.'
    ),
    'WORD_GAP': (
        "A long pause that is more than twice the most recent earlier long pause adds '/' in place of the "
        'space. If a rule shortens a pause, its shortened length is compared.'
    ),
    'FULL': (
        'A letter ends when it has `max_signs` presses, even if the pause is not long. Without a long pause, '
        'the label of its last press gets a space at the end.'
    ),
    'HESITATE': 'The pause after a long press counts as 1 shorter for all judging.',
}
CHOICES = {
    'PRESS_AT': (
        'On: A press of exactly twice the unit is long. Off: A press must be more than twice the unit to be '
        'long.'
    ),
    'PAUSE_AT': (
        'On: A pause of exactly twice the unit is long. Off: A pause must be more than twice the unit to be '
        'long.'
    ),
    'MARK_EXCESS': (
        "On: The mark for a press that is number `max_signs` or later in its letter is '!'. Off: The mark "
        "for a press that is number `max_signs` or later in its letter is '?'."
    ),
    'TRIM': (
        'On: The last label of the result gets nothing added for the end of a letter. Off: The last label of '
        'the result shows the end of a letter like any other label.'
    ),
}

def label_morse_presses(presses: list[tuple[int, int]], unit: int, max_signs: int) -> list[str]:
    if BOUNCE:
        joined = []
        for duration, pause in presses:
            if joined and joined[-1][1] == 1:
                duration += sum(joined.pop())
            joined.append((duration, pause))
        presses = joined
    labels = []
    count = 0
    if WORD_GAP:
        last_gap = None
    for duration, pause in presses:
        dash = duration >= 2 * unit if PRESS_AT else duration > 2 * unit
        if CONTRAST:
            if count and duration > 2 * presses[len(labels) - 1][0]:
                dash = True
        count += 1
        label = "-" if dash else "."
        if count >= max_signs:
            label += "!" if MARK_EXCESS else "?"
        if HESITATE:
            if dash:
                pause -= 1
        ending = " " if (pause >= 2 * unit if PAUSE_AT else pause > 2 * unit) else ""
        if WORD_GAP:
            if ending:
                if last_gap is not None and pause > 2 * last_gap:
                    ending = "/"
                last_gap = pause
        if FULL:
            if count >= max_signs:
                ending = ending or " "
        if ending:
            count = 0
        if TRIM:
            if len(labels) == len(presses) - 1:
                ending = ""
        labels.append(label + ending)
        if ADAPT:
            if not dash:
                unit += max(-1, min(1, duration - unit))
    return labels


# The generator of its calls.
INPUTS = (
    '`presses` is a non-empty list of pairs of whole numbers of at least 1, and `unit` and `max_signs` '
    'are whole numbers of at least 1.'
)


def generate(rng, size):
    unit = rng.choice([2, 3, 3])
    durations = [1, 1, unit, unit, unit + 1, 2 * unit - 1, 2 * unit, 2 * unit, 3 * unit]
    pauses = [1, 2, 2, unit, unit, unit, 2 * unit, 2 * unit, 2 * unit + 1, 3 * unit, 7 * unit]
    presses = [(rng.choice(durations), rng.choice(pauses)) for _ in range(size)]
    return dict(presses=presses, unit=unit, max_signs=rng.choice([3, 3, 4]))


def generate_wide(rng, size):
    unit = rng.choice([1, 2, 4, 4, 5, 6, 8, 12, 25, 60])
    max_signs = rng.choice([1, 2, 3, 4, 5, 5, 6, 6, 8])
    durations = [1, (unit + 1) // 2, unit, unit, unit + 1, 2 * unit - 1, 2 * unit, 2 * unit + 1, 3 * unit, 4 * unit]
    short = [1, (unit + 1) // 2, unit, unit, unit, unit, unit + 1, 2 * unit - 1]
    long = [2 * unit, 2 * unit, 2 * unit + 1, 3 * unit, 3 * unit, 7 * unit, 10 * unit]
    presses = []
    for _ in range(size):
        presses.append((rng.choice(durations), rng.choice(long if rng.random() < 1.7 / (max_signs + 1) else short)))
    return dict(presses=presses, unit=unit, max_signs=max_signs)
