# A model wrote this function with switches, from examples/subjects.txt:92.
SUMMARY = (
    'Plays the cues named in `presses`, in order, on a lighting desk. `cues` maps a name to (channel, level, '
    'link), where the link is the name of the follow-on cue. A press normally plays its cue and then follows '
    'the links, playing each cue in turn. It ends at a name that is not in `cues`, or at a cue that counts as '
    'already reached in this press. All channels start at 0. Playing a cue moves its channel towards the '
    "cue's level by at most a step, which is normally `step`. Returns an entry (cue name, level of its "
    'channel) for each cue played.'
)
RULES = {
    'SNAP': 'Playing a cue whose level is 0 takes its channel to 0 at once, whatever the step.',
    'RESUME': (
        'A cue that has been played in an earlier press moves its channel by up to twice the step that would '
        'otherwise apply.'
    ),
    'SKIP_DONE': (
        "A cue whose channel is already at the cue's level is not played and gets no entry. The press still "
        'reaches it as usual and follows its link.'
    ),
    'WAIT': (
        "A press ends after it plays a cue that it reached by a link, if this leaves the cue's channel at a "
        "level other than the cue's."
    ),
    'CROSSFADE': (
        'When a cue is played on another channel than the most recently played cue, in any press, the earlier '
        "cue's channel drops by 1, but not below 0."
    ),
    'YIELD': 'A press ends before it follows a link to the cue named by the next press.',
}
CHOICES = {
    'SLOW_DOWN': (
        'On: The normal step for moving a channel down is `step` - 1, but at least 1. Off: The normal step is '
        '`step` both for moving up and for moving down.'
    ),
    'SHOW_BEFORE': (
        "On: An entry shows the channel's level before the cue moves it. Off: An entry shows the channel's "
        'level after the cue has moved it.'
    ),
    'CLOSE_LOOP': (
        'On: Only cues reached by a link count as reached, so a link back to the pressed cue is followed '
        'once. Off: The pressed cue counts as reached from the start.'
    ),
    'UNKNOWN_CLEARS': (
        'On: Pressing a name that is not in `cues` puts all channels back to 0. Off: Pressing a name that is '
        'not in `cues` leaves the channels as they are.'
    ),
}

def play_cues(presses: list[str], cues: dict[str, tuple[int, int, str]], step: int) -> list[tuple[str, int]]:
    levels = {}
    log = []
    if YIELD:
        to_come = list(presses)
    for name in presses:
        if YIELD:
            to_come.pop(0)
        if UNKNOWN_CLEARS:
            if name not in cues:
                levels = {}
        chain = []
        while name in cues and name not in (chain[1:] if CLOSE_LOOP else chain):
            if YIELD:
                if chain and to_come[:1] == [name]:
                    break
            chain.append(name)
            name = cues[name][2]
        if RESUME:
            played = {cue for cue, _ in log}
        if WAIT:
            position = 0
        for cue in chain:
            if WAIT:
                position += 1
            channel, target, _ = cues[cue]
            before = levels.get(channel, 0)
            if SKIP_DONE:
                if before == target:
                    continue
            if CROSSFADE:
                if log and cues[log[-1][0]][0] != channel:
                    other = cues[log[-1][0]][0]
                    levels[other] = max(0, levels.get(other, 0) - 1)
            reach = step
            if SLOW_DOWN:
                if target < before:
                    reach = max(1, step - 1)
            if RESUME:
                if cue in played:
                    reach *= 2
            levels[channel] = max(before - reach, min(before + reach, target))
            if SNAP:
                if target == 0:
                    levels[channel] = 0
            log.append((cue, before if SHOW_BEFORE else levels[channel]))
            if WAIT:
                if position > 1 and levels[channel] != target:
                    break
    return log


# The generator of its calls.
INPUTS = (
    '`presses` is a non-empty list of lower-case words, `cues` is a non-empty dict from lower-case words to '
    "triples of a channel of at least 1, a level of at least 0 and a lower-case word or '', where a pressed "
    'or linked word need not be a key, and `step` is a whole number of at least 1.'
)


def generate(rng, size):
    names = ["dawn", "noon", "dusk", "moon", "fire"][:rng.randint(4, 5)]
    targets = rng.sample([0, 1, 2, 5, 8, 9], len(names))
    cues = {}
    for name, target in zip(names, targets):
        link = "" if rng.random() < 0.3 else rng.choice([other for other in names if other != name])
        cues[name] = (rng.choice([1, 1, 2]), target, link)
    presses = ["fog" if rng.random() < 0.15 else rng.choice(names) for _ in range(size)]
    return {"presses": presses, "cues": cues, "step": rng.randint(2, 3)}


def generate_wide(rng, size):
    pool = "intro chorus finale blackout spotlight sunrise curtain verse encore interval wash strobe".split()
    rng.shuffle(pool)
    names, unknown = pool[:rng.randint(1, 9)], pool[-1]
    channels = rng.sample(range(1, rng.choice([5, 13, 49])), rng.randint(1, 4))
    step = rng.choice([1, 2, 4, 5, 8, 10, 25, 60])
    cues = {}
    for name in names:
        level = rng.choice([0, step, 2 * step] + [rng.randint(1, 4 * step + 2)] * 3)
        cues[name] = (rng.choice(channels), level, rng.choice([rng.choice(names)] * 7 + ["", "", unknown]))
    presses = [unknown if rng.random() < 0.1 else rng.choice(names) for _ in range(size)]
    return {"presses": presses, "cues": cues, "step": step}
