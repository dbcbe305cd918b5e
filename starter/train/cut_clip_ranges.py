# A model wrote this function with switches, from examples/subjects.txt:94.
SUMMARY = (
    'Applies edits (action, start, end) in order to a clip with frames 0 to length - 1. A cut removes '
    'the frames of its range that are still there and pushes them, even if there are none, as one entry '
    'on a history of at most depth entries, the oldest being forgotten for good. An undo ignores its '
    'numbers, pops the newest entry if there is one, and restores its frames. Returns the remaining '
    'runs of frames as (first, last).'
)
RULES = {
    'SWAP': 'A cut whose start is greater than its end has the two swapped instead of covering nothing.',
    'SLIVER': (
        'A cut also removes, in the same history entry, each frame that is next by original number to a '
        'frame that it removes and would be left with no such neighbour.'
    ),
    'NO_EMPTY': 'A cut that removes nothing is not pushed on the history.',
    'COALESCE': (
        'A cut that removes a frame next by original number to a frame of the newest history entry is '
        'joined to that entry instead of being pushed.'
    ),
    'PROTECT': (
        'Frames restored by the latest undo that popped an entry are spared by the next cut that is not '
        'ignored entirely, also as leftovers; the protection then ends, even if that cut removes nothing.'
    ),
    'KEEP_HALF': (
        'A cut that would remove more than half of the frames that are still there, counting leftovers but '
        'not spared frames, becomes a cut that removes nothing.'
    ),
}
CHOICES = {
    'INCLUSIVE': 'On: A cut\'s range includes its end. Off: A cut\'s range stops before its end.',
    'RIPPLE': (
        "On: A cut's numbers are positions, from 0, among the frames that are still there. Off: A cut's "
        'numbers are original frame numbers.'
    ),
    'CLIP': (
        'On: A range that reaches past the last position or frame number is cut to it. Off: A cut whose '
        'range is not empty and reaches past the last position or frame number is ignored entirely.'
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
