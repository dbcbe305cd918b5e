# A model wrote this function with switches, from examples/subjects.txt:215.
SUMMARY = (
    'Puts a melody into bars of beats beats (at least 1), character by character. A letter is a note of '
    "one beat, '.' is a rest of one beat, '-' holds what came before for one more beat, and all else is "
    'dropped; a hold with nothing before it becomes a rest. Each beat is written as its character, and '
    "a '|' is written before a beat that finds the bar full. Returns the text."
)
RULES = {
    'TIE': (
        "A hold of a note on the first beat of a bar is written as that note again, with '~' before the bar "
        'line.'
    ),
    'LEGATO': (
        'A note equal, in the same case, to the note sounding on the beat before, also a held one, becomes '
        'a hold; this comes after any expanding of capitals and before all other rules.'
    ),
    'BREATH': (
        "A ',' fills the rest of a begun, unfinished bar with rests, which later holds then hold; otherwise "
        'it does nothing.'
    ),
    'LONG': 'A capital letter is its note in lower case followed by a hold; this comes first.',
    'AIR': (
        'A hold that would make a note sound for more than beats beats, counted across bar lines and ties, '
        'becomes a rest, and later holds hold that rest.'
    ),
    'REPEAT': (
        "At the end, after any filling up, a bar whose text, including any '~' at its end, equals that of "
        "the bar before it, as it was before any replacing, is replaced by '%'."
    ),
}
CHOICES = {
    'PICKUP': (
        'On: The first bar is full after 1 beat less, but has at least 1. Off: The first bar is as long as '
        'the others.'
    ),
    'PAD': 'On: An unfinished last bar is filled up with rests. Off: An unfinished last bar stays short.',
    'HELD_REST': 'On: A hold of a rest is written as \'.\'. Off: A hold of a rest is written as \'-\'.',
    'CLOSE': 'On: A result that is not empty ends in \'|\'. Off: No bar line is written at the end.',
}

def put_notes_into_bars(melody: str, beats: int) -> str:
    if LONG:
        melody = "".join(char.lower() + "-" if char.isupper() else char for char in melody)
    bars = []
    room = 0
    sounding = ""
    if AIR:
        length = 0
    for char in melody:
        if BREATH:
            if char == "," and room:
                bars[-1] += "." * room
                room, sounding = 0, "."
        if not char.isalpha() and char not in ".-":
            continue
        if LEGATO:
            if char.isalpha() and char == sounding:
                char = "-"
        if char == "-" and not sounding:
            char = "."
        if AIR:
            length = length + 1 if char == "-" else 1
            if length > beats and sounding != ".":
                char = "."
        if char != "-":
            sounding = char
        if HELD_REST:
            if sounding == ".":
                char = "."
        if not room:
            if TIE:
                if char == "-" and sounding != ".":
                    bars[-1] += "~"
                    char = sounding
            room = beats
            if PICKUP:
                if not bars:
                    room = max(1, beats - 1)
            bars.append("")
        bars[-1] += char
        room -= 1
    if PAD:
        if bars:
            bars[-1] += "." * room
    if REPEAT:
        bars = ["%" if i and bar == bars[i - 1] else bar for i, bar in enumerate(bars)]
    text = "|".join(bars)
    if CLOSE:
        if bars:
            text += "|"
    return text


# The generator of its calls.
def generate(rng, size):
    beats = rng.choice([2, 3, 3, 4])
    notes = rng.sample("cdefg", 2)
    melody = ""
    while len(melody) < size:
        if rng.random() < 0.15:
            melody += "".join(rng.sample(notes + [".", "a"], beats)) * 3
        else:
            melody += rng.choice(notes * 2 + [notes[0].upper(), "-", "--", ".", ".-", ","])
    return dict(melody=melody[:size], beats=beats)
