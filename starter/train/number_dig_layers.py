# A model wrote this function with switches, from examples/subjects.txt:207.
SUMMARY = (
    "Numbers the layers of a dig's notes, character by character. A letter is a layer, and the text "
    "lists layers from top to bottom; '/' starts a new trench, and all characters other than letters "
    'are copied. The first layer of a trench has depth 1, and each further one lies step deeper than '
    'the layer before it. Each layer is written followed by its depth.'
)
RULES = {
    'LEVEL': (
        "A layer directly after '=' has the same depth as the layer before it in the trench, if there is "
        'one, in place of lying deeper.'
    ),
    'CORRELATE': (
        'A layer that has been written before, in any trench, is put at least as deep as at its latest '
        'appearance; this is the last change to a depth, and the next layer goes on from it.'
    ),
    'SAME': 'A layer equal to the layer before it in the trench is left out and has no effect.',
    'THICK': (
        'The step down from a layer written in upper case to the next layer of its trench is 1 greater, if '
        'a step is taken at all.'
    ),
    'GAP': (
        "Each '?' since the previous written layer or the start of the trench makes the next written layer "
        'of that trench 1 deeper, also if it is the first or would otherwise be level.'
    ),
    'FLAG': (
        "A layer is written with '!' after its depth if, in an earlier trench, it came directly before the "
        'layer that is now directly before it in this trench, counting only written layers.'
    ),
}
CHOICES = {
    'IGNORE_CASE': (
        'On: A letter names the same layer in either case. Off: Upper and lower case name different layers.'
    ),
    'TERRACED': (
        "On: Each '/' makes the first depth of all later trenches 1 greater. Off: All trenches start at the "
        'same depth.'
    ),
    'DEPTH_FIRST': (
        "On: A layer's letter is written after its depth and any mark, instead of before. Off: A layer's "
        'letter is written before its depth.'
    ),
    'FROM_END': 'On: The text is reversed before anything else. Off: The text is not reversed.',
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
def generate(rng, size):
    letters = rng.sample("abcdef", 3)
    notes = ""
    while len(notes) < size:
        letter = rng.choice(letters)
        notes += (letter.upper() if rng.random() < 0.2 else letter) + rng.choice(["", "", "", "", "", "/", "/", "=", "?"])
    return dict(notes=notes[:size], step=rng.choice([1, 1, 2, 3]))
