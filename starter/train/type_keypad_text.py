# A model wrote this function with switches, from examples/subjects.txt:149.
SUMMARY = (
    'Turns keypad presses into text. keys maps a key to its letters. Each run of one key types a '
    'letter, the first for one press, the second for two, and so on; any character that is no key or '
    "has no letters only ends a run. The letters then share the display's room, one by one: a letter "
    'costs its number of presses and is shown if what is left covers that, and otherwise is written as '
    "'_' at no cost. Returns the text."
)
RULES = {
    'KNOWN_CHEAP': (
        'A letter that has been written before, also as a replacement, costs 1 less, but at least 1, before '
        'any other change of cost.'
    ),
    'SAME_KEY': (
        'A letter costs 1 more if the latest earlier run that typed a letter, shown or not, was of the same '
        'key.'
    ),
    'REFILL': 'Each \'_\' adds 1 to the room that is left.',
    'HALF_CAP': 'A letter whose final cost is more than 1 and more than half the room left is not shown.',
    'FALL_BACK': (
        "A letter that would not be shown is replaced by its key's first letter, always at a cost of "
        'exactly 1, even if that equals the character before it, if any room is left and the character '
        'written before it is no such replacement.'
    ),
    'DOUBLE_FREE': (
        'A typed letter equal to the character written directly before it costs nothing, whatever other '
        'changes of cost apply; this never applies to a replacement letter.'
    ),
}
CHOICES = {
    'CYCLE': (
        "On: Presses beyond a key's last letter start over at its first. Off: Presses beyond a key's last "
        'letter stay at the last.'
    ),
    'EXACT': (
        'On: Room equal to the cost covers it. Off: The room starts 1 lower, even if that makes it -1, '
        'since one place is kept for the cursor; what is left then covers a cost equal to it.'
    ),
    'CAP_COST': (
        "On: A letter's basic cost is at most its key's number of letters. Off: Every press counts towards "
        'the basic cost.'
    ),
    'CAPITAL': (
        'On: The first character of the result is finally put in upper case. Off: The result is left as '
        'typed.'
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
def generate(rng, size):
    keys = dict(rng.sample([("2", "abc"), ("3", "def"), ("4", "gh"), ("5", "jk"), ("6", "mno")], 2))
    presses, run = "", ""
    while len(presses) < size:
        if not run or rng.random() < 0.8:
            run = rng.choice(list(keys)) * rng.choice([1, 1, 2, 2, 2, 3, 4])
        presses += (" " if presses.endswith(run[0]) else "") + run
    return dict(presses=presses[:size], keys=keys, room=rng.randint(2 + size // 4, 3 + size * 2 // 3))
