# A model wrote this function with switches, from examples/subjects.txt:94.
SUMMARY = (
    'Applies `edits` (action, start, end) in order to a clip whose frames have the original numbers 0 to '
    '`length` - 1. Normally a cut removes the frames of its range that are still there, and pushes them '
    'as one entry on a history, even if there are none. A range whose start is above its end is normally '
    'empty. The history holds at most `depth` entries; beyond that, the oldest is forgotten for good. An '
    'undo ignores its numbers, pops the newest entry if there is one, and restores its frames. Returns '
    'the remaining runs of consecutive frames as (first, last), in rising order and by their places in '
    'the original clip.'
)
RULES = {
    'SWAP': 'A cut whose start is greater than its end has the two numbers swapped before anything else.',
    'SLIVER': (
        'A cut takes along each frame that it would leave isolated, in the same history entry. A frame is '
        'left isolated if the cut removes a neighbour of it and no neighbour remains. Neighbours go by '
        'original numbers.'
    ),
    'NO_EMPTY': 'A cut that removes nothing is not pushed on the history.',
    'COALESCE': (
        'A cut is joined to the newest history entry, and gets no entry of its own, if it removes a frame '
        'that is next to a frame of that entry by original number.'
    ),
    'PROTECT': (
        'The frames restored by the latest undo that popped an entry are spared by the next cut: they are '
        'taken out of its range first, and no other rule removes them. The protection ends with that cut, '
        'even if it removes nothing. A cut that is ignored entirely does not end it.'
    ),
    'KEEP_HALF': (
        'A cut that would remove more than half of the frames that are still there becomes a cut that removes '
        'nothing. This is judged after all other rules have added or spared frames.'
    ),
}
CHOICES = {
    'INCLUSIVE': "On: A cut's range includes its end. Off: A cut's range stops before its end.",
    'RIPPLE': (
        "On: A cut's numbers are positions, from 0, among the frames that are still there. Off: A cut's "
        'numbers are original frame numbers.'
    ),
    'CLIP': (
        'On: A cut whose range reaches past the end of the clip is applied to the part that lies inside. Off: '
        'A cut whose range is not empty and reaches past the end of the clip is ignored entirely. The clip '
        'ends at `length` - 1 if cuts use original numbers, and at the last position if they count only the '
        'remaining frames.'
    ),
    'FROM_ONE': (
        'On: Frames are numbered from 1 in the result. Off: Frames are numbered from 0 in the result.'
    ),
}

from typing import Literal


def cut_clip_ranges(edits: list[tuple[Literal["cut", "undo"], int, int]], length: int, depth: int) -> list[tuple[int, int]]:
    frames = set(range(length))
    history = []
    if PROTECT:
        protected = set()
    for action, start, end in edits:
        if action == "undo":
            if history:
                if PROTECT:
                    protected = history[-1]
                frames |= history.pop()
            continue
        if SWAP:
            start, end = min(start, end), max(start, end)
        if INCLUSIVE:
            end += 1
        track = sorted(frames) if RIPPLE else range(length)
        if not CLIP:
            if start < end and end > len(track):
                continue
        removed = frames.intersection(track[max(0, start):max(0, end)])
        if PROTECT:
            removed -= protected
        if SLIVER:
            rest = frames - removed
            removed |= {frame for frame in rest if {frame - 1, frame + 1} & removed and not {frame - 1, frame + 1} & rest}
        if PROTECT:
            removed -= protected
            protected = set()
        if KEEP_HALF:
            if 2 * len(removed) > len(frames):
                removed = set()
        frames -= removed
        if NO_EMPTY:
            if not removed:
                continue
        if COALESCE:
            if history and any({frame - 1, frame + 1} & history[-1] for frame in removed):
                removed |= history.pop()
        history.append(removed)
        if len(history) > depth:
            history.pop(0)
    firsts = sorted(frame for frame in frames if frame - 1 not in frames)
    lasts = sorted(frame for frame in frames if frame + 1 not in frames)
    return [(first + 1, last + 1) if FROM_ONE else (first, last) for first, last in zip(firsts, lasts)]


# The generator of its calls.
INPUTS = (
    "`edits` is a non-empty list of ('undo', 0, 0) and ('cut', start, end), where start and end are whole "
    'numbers of at least 0 in either order and may be equal or go beyond `length`, and `length` and '
    '`depth` are whole numbers of at least 1.'
)


def generate(rng, size):
    length = rng.randint(9, 12) + size // 2
    edits = []
    for index in range(size):
        start = rng.randint(0, length - 2)
        end = start + rng.choice([0, 1, 1, 2, 2, 3, length // 2 + 1])
        if rng.random() < 0.15:
            start, end = end, start
        edits.append(("undo", 0, 0) if index and rng.random() < 0.35 else ("cut", start, end))
    return dict(edits=edits, length=length, depth=rng.choice([1, 2, 2, 3]))


def generate_wide(rng, size):
    length = rng.choice([rng.randint(1, 8), rng.randint(15, 40), rng.randint(25, 80), rng.randint(80, 600)])
    depth = rng.choice([1, 2, 3, 4, 4, 5, 6, 8])
    edits = []
    end = rng.randrange(length)
    while len(edits) < size:
        count = rng.choice([1, 2, 3, depth + 1, depth + 2])
        for _ in range(count):
            start = rng.randrange(length) if rng.random() < 0.7 else min(length, end + rng.randint(0, 2))
            reach = rng.choice([0, 1, length // 2 + 1] + [rng.randint(1, 2 + length // 10)] * 7)
            end = start + reach
            edits.append(("cut", end, start) if rng.random() < 0.12 else ("cut", start, end))
        edits += [("undo", 0, 0)] * rng.choice([0, 1, 1, 2, count])
    return dict(edits=edits[-size:], length=length, depth=depth)
