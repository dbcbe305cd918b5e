# A model wrote this function with switches, from examples/subjects.txt:6.
SUMMARY = (
    'A beekeeper walks along `hives` (name, frames) with a box that starts empty and holds at most '
    '`capacity` frames. A hive above `target` normally has a surplus, which she puts on top of the box as '
    'far as it fits. A hive below `target` gets frames from the box one by one, normally until it reaches '
    '`target` or the box is empty. Frames normally leave the box in its drawing order, which starts at '
    'one of its ends. A frame is known by the name of the hive it came from. Returns a list of (name, '
    'final number of frames, list of frames received) for the hives in walking order, and the box from '
    'bottom to top.'
)
RULES = {
    'SPARE_ONE': 'A hive that is just 1 frame above `target` has no surplus and gives nothing.',
    'MAKE_ROOM': (
        "When a hive has a surplus and the box is already full, the box's bottom frame is first left in "
        'the honey house. That frame appears nowhere in the result.'
    ),
    'OWED': (
        'After a hive that was below `target` is left still below it, the next hive with a surplus has '
        'that surplus raised by 1, even if this takes it below `target`. The raise comes after the '
        'surplus is worked out. Raises never add up, and a raise is used up even if the box has no room.'
    ),
    'MIX': (
        'During the walk, each frame that a hive gets after its first is the first in drawing order that '
        'came from another hive than the frame it just got, if there is one.'
    ),
    'KEEP_LAST': (
        'During the walk, the only frame left in the box is given only to a hive that has no frames at '
        'all at that moment.'
    ),
    'WALK_BACK': (
        'After the walk, all hives now below `target`, givers too, get 1 frame each in reverse walking '
        'order while the box has any. Each of these frames is the first in drawing order, whatever other '
        'rules say.'
    ),
}
CHOICES = {
    'FROM_TOP': (
        'On: The drawing order of the box is from the top. Off: The drawing order of the box is from the '
        'bottom.'
    ),
    'BACKWARDS': (
        'On: The walk goes from the last hive of the list to the first. Off: The walk goes from the first '
        'hive of the list to the last.'
    ),
    'HALF': (
        "On: A hive's surplus is half its frames above `target`, rounded up. Off: A hive's surplus is all "
        'its frames above `target`.'
    ),
    'TWO_EACH': (
        'On: A hive gets at most 2 frames during the walk itself. Off: A hive may get any number of '
        'frames during the walk.'
    ),
}

def even_out_hives(hives: list[tuple[str, int]], target: int, capacity: int) -> tuple[list[tuple[str, int, list[str]]], list[str]]:
    box = []
    report = []
    if OWED:
        owed = False
    for name, frames in (hives[::-1] if BACKWARDS else hives):
        surplus = frames - target
        if SPARE_ONE:
            if surplus == 1:
                surplus = 0
        if surplus > 0:
            if HALF:
                surplus = (surplus + 1) // 2
            if OWED:
                if owed:
                    surplus = min(frames, surplus + 1)
                owed = False
            if MAKE_ROOM:
                if box and len(box) == capacity:
                    box.pop(0)
            taken = min(surplus, capacity - len(box))
            box += [name] * taken
            report.append((name, frames - taken, []))
            continue
        received = []
        while box and frames < target:
            if TWO_EACH:
                if len(received) == 2:
                    break
            if KEEP_LAST:
                if len(box) == 1 and frames:
                    break
            places = range(len(box) - 1, -1, -1) if FROM_TOP else range(len(box))
            if MIX:
                if received:
                    places = [i for i in places if box[i] != received[-1]] or places
            received.append(box.pop(places[0]))
            frames += 1
        if OWED:
            if frames < target:
                owed = True
        report.append((name, frames, received))
    if WALK_BACK:
        for i in reversed(range(len(report))):
            name, frames, received = report[i]
            if box and frames < target:
                report[i] = (name, frames + 1, received + [box.pop() if FROM_TOP else box.pop(0)])
    return report, box


# The generator of its calls.
INPUTS = (
    '`hives` is a non-empty list of pairs of a name and a whole number of at least 0, where names are '
    'distinct and made of letters and digits, and `target` and `capacity` are whole numbers of at least '
    '1.'
)


def generate(rng, size):
    names = "Ash Bay Elm Fig Fir Oak Yew Ivy Lime Pine Pear Plum Rose Sage Mint Iris Lily Fern Reed Moss".split()
    target = rng.randint(3, 5)
    offsets = [-4, -3, -2, -2, -1, 0, 1, 2, 2, 3, 3, 4, 5]
    hives = [(name, max(0, target + rng.choice(offsets))) for name in names[:size]]
    return dict(hives=hives, target=target, capacity=rng.randint(3, 6))


def generate_wide(rng, size):
    sites = rng.sample(["Orchard", "Meadow", "Roof", "Brook", "Heather", "Garden", "Barn", "Clover", "Hilltop"], 4)
    names = rng.sample(sites + [f"{site}{number}" for site in sites for number in range(2, 12)], size)
    target = rng.choice([1, 2, 4, 6, 8, 10, 12, 20])
    spread = rng.randint(2, target + 3)
    hives = [(name, max(0, target + rng.randint(-spread, spread))) for name in names]
    return dict(hives=hives, target=target, capacity=rng.randint(1, 2 * spread + 2))
