# A model wrote this function with switches, from examples/subjects.txt:207.
SUMMARY = (
    "Numbers the layers in a dig's `notes`, character by character. A letter is a layer, and layers are "
    "read from top to bottom. A '/' starts a new trench, and all characters other than letters are "
    'copied. Normally the first layer of a trench has depth 1, and each further one lies `step` deeper '
    'than the layer before it. Each layer is normally written as its letter, in the case given, together '
    'with its depth. Returns the text written.'
)
RULES = {
    'LEVEL': (
        "A layer directly after '=' takes no step down from the layer before it in the trench, if there is "
        "one. It starts from that layer's depth."
    ),
    'CORRELATE': (
        'A layer that has been written before, in any trench, is put at least as deep as where it was last '
        'written. This is the last change to its depth, and the next layer goes on from there.'
    ),
    'SAME': 'A layer equal to the layer before it in the trench is left out and has no effect.',
    'THICK': (
        'The step down from a layer written in upper case to the next layer of its trench is 1 greater, if a '
        'step is taken at all.'
    ),
    'GAP': (
        "Each '?' makes the next written layer of its trench 1 deeper. This holds even if that layer is the "
        'first of the trench or takes no step down.'
    ),
    'FLAG': (
        "A layer gets '!' directly after its depth if it and the layer directly before it in this trench "
        'stood next to each other the other way round in an earlier trench. Only written layers count.'
    ),
}
CHOICES = {
    'IGNORE_CASE': (
        'On: A letter names the same layer in either case. Off: Upper and lower case name different layers.'
    ),
    'TERRACED': (
        "On: Each '/' makes the first depth of all later trenches 1 greater. Off: A trench's first depth "
        'does not depend on how many trenches come before it.'
    ),
    'DEPTH_FIRST': (
        "On: A layer's letter is written last, after its depth and any mark. Off: A layer's letter is "
        'written first, before its depth.'
    ),
    'FROM_END': (
        'On: The text of `notes` is reversed before anything else. Off: The text of `notes` is not reversed.'
    ),
}

def number_dig_layers(notes: str, step: int) -> str:
    if FROM_END:
        notes = notes[::-1]
    written = ""
    top = 1
    above = ""
    depth = 0
    if CORRELATE:
        depths = {}
    if THICK:
        thick = False
    if GAP:
        gaps = 0
    if FLAG:
        earlier, current = set(), set()
    for index, char in enumerate(notes):
        if not char.isalpha():
            written += char
            if GAP:
                gaps = 0 if char == "/" else gaps + (char == "?")
            if char == "/":
                above = ""
                if TERRACED:
                    top += 1
                if FLAG:
                    earlier |= current
            continue
        layer = char.lower() if IGNORE_CASE else char
        if SAME:
            if layer == above:
                continue
        drop = step
        if THICK:
            if thick:
                drop += 1
            thick = char.isupper()
        if LEVEL:
            if notes[index - 1:index] == "=":
                drop = 0
        depth = depth + drop if above else top
        if GAP:
            depth += gaps
            gaps = 0
        if CORRELATE:
            depth = depths[layer] = max(depth, depths.get(layer, 0))
        mark = str(depth)
        if FLAG:
            if above:
                if (layer, above) in earlier:
                    mark += "!"
                current.add((above, layer))
        written += mark + char if DEPTH_FIRST else char + mark
        above = layer
    return written


# The generator of its calls.
INPUTS = (
    "`notes` is a non-empty text of ASCII letters in any case, which may repeat, and the signs '/', '=', "
    "'?' and '-', with never two '/' in a row, and `step` is a whole number of at least 1."
)


def generate(rng, size):
    letters = rng.sample("abcdef", 3)
    notes = ""
    while len(notes) < size:
        letter = rng.choice(letters)
        notes += letter.upper() if rng.random() < 0.2 else letter
        notes += rng.choice(["", "", "", "", "", "/", "/", "=", "?"])
    return dict(notes=notes[:size], step=rng.choice([1, 1, 2, 3]))


def generate_wide(rng, size):
    layers = sorted(rng.sample("abcdefghijklmnopqrstuvwxyz", rng.randint(2, 9)))
    trenches = []
    while size > 0:
        found = [layer for layer in layers if rng.random() < 0.8] or layers[:1]
        place = rng.randrange(len(found))
        if rng.random() < 0.6:
            found[place:place + 2] = found[place:place + 2][::-1]
        if rng.random() < 0.4:
            found.insert(place, found[place])
        trench = ""
        for layer in found[:size]:
            signs = ["=", "=", "=", "?", "?", "??", "?=", "=?", "-"] if trench else ["?", "="]
            trench += rng.choice([""] * 16 + signs)
            trench += layer.upper() if rng.random() < 0.2 else layer
        trenches.append(trench + rng.choice([""] * 9 + ["?"]))
        size -= len(found)
    notes = "/".join(trenches) + rng.choice([""] * 7 + ["/"])
    return dict(notes=notes, step=rng.choice([1, 2, 4, 5, 6, 10, 15, 25]))
