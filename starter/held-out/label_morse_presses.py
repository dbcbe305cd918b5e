# A model wrote this function with switches, from examples/subjects.txt:213.
SUMMARY = (
    "Labels a Morse key's presses (duration, pause after it), all positive. A length is long if it is "
    "great enough, judged against twice the unit, which starts as given. A long press is written '-' "
    "and any other '.'; a long pause ends the letter and adds a space to the label. Returns one label "
    'for each press.'
)
RULES = {
    'BOUNCE': (
        'Before all else, a press that follows a pause of exactly 1 is joined to the press before it, '
        'repeatedly: durations and that pause are added, the later pause is kept, and the joined press gets '
        'one label.'
    ),
    'ADAPT': (
        "After a press written '.' and its pause have been judged, the unit moves 1 towards that press's "
        'duration.'
    ),
    'CONTRAST': (
        'A press that is more than twice as long as the press before it in the same letter counts as long.'
    ),
    'WORD_GAP': (
        'A long pause that is more than twice the most recent earlier long pause, both as judged after any '
        "shortening, adds '/' in place of the space."
    ),
    'FULL': (
        'A letter also ends when it has max_signs presses, with a space unless its pause already adds an '
        'ending.'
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
        "On: A press that is number max_signs or later in its letter has '!' after its sign. Off: A press "
        "that is number max_signs or later in its letter has '?' after its sign."
    ),
    'TRIM': (
        'On: The last label gets nothing added for the end of a letter. Off: The last label is treated like '
        'any other.'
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
def generate(rng, size):
    unit = rng.choice([2, 3, 3])
    durations = [1, 1, unit, unit, unit + 1, 2 * unit - 1, 2 * unit, 2 * unit, 3 * unit]
    pauses = [1, 2, 2, unit, unit, unit, 2 * unit, 2 * unit, 2 * unit + 1, 3 * unit, 7 * unit]
    return dict(presses=[(rng.choice(durations), rng.choice(pauses)) for _ in range(size)], unit=unit, max_signs=rng.choice([3, 3, 4]))
