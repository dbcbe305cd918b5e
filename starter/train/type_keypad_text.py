# A model wrote this function with switches, from examples/subjects.txt:149.
SUMMARY = (
    'Turns keypad `presses` into text. `keys` maps a key to its letters. Each run of one key types a '
    "letter: the key's first for one press, its second for two, and so on. A character that is no key, or "
    "whose key has no letters, only ends a run. The letters share the display's `room`, one by one. A "
    "letter's basic cost is normally its number of presses. Normally the letter is shown if its cost is at "
    "most the room left, which then falls by that cost, and is otherwise written as '_' at no cost. Returns "
    'the text.'
)
RULES = {
    'KNOWN_CHEAP': (
        'A letter that is already in the text written so far, however it got there, costs 1 less than its '
        'basic cost, but at least 1. This comes before any other change of cost.'
    ),
    'SAME_KEY': (
        'A letter costs 1 more if the latest earlier run that typed a letter, shown or not, was of the same '
        'key.'
    ),
    'REFILL': "Each '_' that is written adds 1 to the room left.",
    'HALF_CAP': 'A letter whose final cost is more than 1 and more than half the room left is not shown.',
    'FALL_BACK': (
        "A letter that would not be shown is replaced by its key's first letter if the room left is at "
        'least 1. The replacement is always shown and always costs exactly 1. A letter directly after a '
        'replacement is never replaced.'
    ),
    'DOUBLE_FREE': (
        'A typed letter that equals the character written directly before it costs nothing, whatever other '
        'changes of cost apply. This holds only for the letter as typed, not for any letter written in its '
        'place.'
    ),
}
CHOICES = {
    'CYCLE': (
        "On: Presses beyond a key's last letter start over at its first letter. Off: Presses beyond a key's "
        'last letter stay at its last letter.'
    ),
    'EXACT': (
        'On: The room left starts at `room`. Off: The room left starts at `room` less 1, even if that is '
        '-1, since one place is kept for the cursor.'
    ),
    'CAP_COST': (
        "On: A letter's basic cost is at most its key's number of letters. Off: Every press of a run counts "
        "towards the letter's basic cost, even beyond the key's last letter."
    ),
    'CAPITAL': (
        'On: As the last step, the first character of the result is put in upper case. Off: The first '
        'character of the result keeps its case.'
    ),
}

from itertools import groupby


def type_keypad_text(presses: str, keys: dict[str, str], room: int) -> str:
    text = ""
    if not EXACT:
        room -= 1
    if SAME_KEY:
        previous = None
    if FALL_BACK:
        replaced = False
    for key, run in groupby(presses):
        letters = keys.get(key, "")
        if not letters:
            continue
        count = len(list(run))
        letter = letters[(count - 1) % len(letters)] if CYCLE else letters[min(count, len(letters)) - 1]
        cost = min(count, len(letters)) if CAP_COST else count
        if KNOWN_CHEAP:
            if letter in text:
                cost = max(1, cost - 1)
        if SAME_KEY:
            if key == previous:
                cost += 1
            previous = key
        if DOUBLE_FREE:
            if text.endswith(letter):
                cost = 0
        shown = cost <= room
        if HALF_CAP:
            if cost > 1 and 2 * cost > room:
                shown = False
        if FALL_BACK:
            replaced = not shown and room > 0 and not replaced
            if replaced:
                letter, cost, shown = letters[0], 1, True
        if shown:
            room -= cost
        if REFILL:
            if not shown:
                room += 1
        text += letter if shown else "_"
    return text[:1].upper() + text[1:] if CAPITAL else text


# The generator of its calls.
INPUTS = (
    "`presses` is a non-empty text of digits, spaces and '#', `keys` is a non-empty dict from single "
    'digits, not always all those in `presses`, to texts of lower-case letters, which may be empty and in '
    'which no letter occurs twice, and `room` is a whole number of at least 0.'
)


def draw_presses(rng, text, keys, pause):
    presses = ""
    for letter in text:
        key = next(key for key in keys if letter in keys[key])
        count = keys[key].index(letter) + 1 + (len(keys[key]) if rng.random() < 0.15 else 0)
        presses += (pause if presses.endswith(key) else "") + key * count
    return presses


def generate(rng, size):
    keys, words = rng.choice([
        ({"2": "abc", "3": "def"}, ["bad", "bed", "bee", "fee", "add", "feed", "beef", "cafe", "ebb", "deed"]),
        ({"3": "def", "6": "mno"}, ["odd", "off", "end", "need", "noon", "moon", "food", "me", "one", "eden"]),
        ({"2": "abc", "6": "mno"}, ["anna", "ann", "bob", "boom", "coco", "no", "moo", "nan", "con", "noon"]),
        ({"3": "def", "4": "ghi"}, ["egg", "hi", "he", "high", "heed", "edge", "did", "gig", "fig", "hid"]),
    ])
    text = "".join(rng.sample(words, 4))[:2 + size // 2]
    presses = draw_presses(rng, text, keys, " ")
    return dict(presses=presses, keys=keys, room=rng.randint(len(text), 2 * len(text) + 1))


def generate_wide(rng, size):
    layout = rng.choice([
        "abc def ghi jkl mno pqrs tuv wxyz", "abcde fghij klmno pqrst uvwxyz", "ab cde fgh ijk lmn opq rst uvwxy z",
        "qwe rty uiop asd fgh jkl zxc vbnm", "aeiouy bcdfg hjklm npqrs tvwxz",
    ]).split()
    keys = dict(zip("1234567890"[rng.randint(0, 1):], layout))
    words = ["hello", "see", "you", "soon", "coffee", "tomorrow", "call", "pizza", "sorry", "meeting", "happy", "week"]
    pause = rng.choice("  #")
    pieces = [draw_presses(rng, rng.choice(words), keys, pause) for _ in range(1 + size // 5)]
    presses = rng.choice([pause, "0"]).join(pieces)
    if rng.random() < 0.3:
        keys.setdefault("0", "")
    if rng.random() < 0.3:
        keys = {key: letters for key, letters in keys.items() if key in presses}
    room = rng.randint(0, 1) if rng.random() < 0.07 else rng.randint(len(presses) // 4, len(presses))
    return dict(presses=presses, keys=keys, room=room)
