# A model wrote this function with switches, from examples/subjects.txt:215.
SUMMARY = (
    'Puts `melody` into bars, character by character; a bar normally has `beats` beats. Normally a letter '
    "is a note of one beat, '.' is a rest of one beat, '-' holds what came before for one more beat, and "
    'all other characters are dropped. A hold with nothing before it becomes a rest. Each beat is '
    "normally written as its character, and the bar line '|' is written before a beat that finds the bar "
    'full. Returns the written text.'
)
RULES = {
    'TIE': (
        "A hold of a note that falls on the first beat of a bar is written as that note again, and '~' is "
        "written just before that bar's opening bar line."
    ),
    'LEGATO': (
        'A note becomes a hold if the same note, in the same case, is sounding on the beat before, whether '
        'newly played or held. This comes before all other rules, except one that rewrites capital letters.'
    ),
    'BREATH': (
        "A ',' fills what is left of a begun, unfinished bar with rests, and a hold after them holds a rest. "
        "If no bar is unfinished, the ',' does nothing."
    ),
    'LONG': (
        'Before any other rule, each capital letter is replaced by the same letter in lower case followed by '
        'a hold.'
    ),
    'AIR': (
        'A hold that would make a note sound for more than `beats` beats becomes a rest, and later holds hold '
        'that rest. The beats are counted across bar lines, however the holds are written.'
    ),
    'REPEAT': (
        "When all bars are finished, after any filling up, a bar is written as '%' if its text equals that of "
        "the bar before it. A bar's text is everything written between its bar lines, as it was before any "
        "'%' was put in."
    ),
}
CHOICES = {
    'PICKUP': (
        'On: The first bar has only `beats` - 1 beats, but at least 1. Off: The first bar has `beats` beats '
        'like the others.'
    ),
    'PAD': 'On: An unfinished last bar is filled up with rests. Off: An unfinished last bar stays short.',
    'HELD_REST': "On: A hold of a rest is written as '.'. Off: A hold of a rest is written as '-'.",
    'CLOSE': "On: A result that is not empty ends in '|'. Off: No bar line is written at the end.",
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
INPUTS = (
    "`melody` is a non-empty text of the letters a to g in either case, '.', '-', ',' and spaces, which "
    "may begin with '-' or '.', and `beats` is a whole number of at least 1."
)


def generate(rng, size):
    beats = rng.choice([2, 3, 3, 4])
    notes = rng.sample("cdefg", 2)
    melody = "-" if rng.random() < 0.04 else ""
    while len(melody) < size:
        note = rng.choice(notes)
        if rng.random() < 0.15:
            melody += "".join(rng.sample(notes + [".", "a"], beats)) * 3
        else:
            melody += rng.choice([note, note, note * 2, note.upper(), note + "-", note + "-" * beats, ".-", note + ","])
    return dict(melody=melody[:size + 1], beats=beats)


def generate_wide(rng, size):
    beats = rng.choice([1, 2, 3, 4, 5, 5, 6, 6, 7, 8, 9, 12])
    notes = rng.sample("abcdefg", rng.randint(2, 6))
    gap = rng.choice(["", "", " "])
    phrases = ["-"] if rng.random() < 0.08 else []
    while len("".join(phrases)) < size * (1 + beats // 4):
        note = rng.choice(notes)
        if rng.random() < 0.12:
            phrases += ["".join(rng.choice(notes + ["."]) for _ in range(beats))] * rng.randint(2, 4)
        else:
            held = note + "-" * rng.randint(1, beats + 2)
            phrases.append(rng.choice([note, note, note * 2, note.upper(), held, held, ".", ".-", note + ",", ".,"]))
    return dict(melody=gap.join(phrases), beats=beats)
