# A model wrote this function with switches, from examples/subjects.txt:31.
SUMMARY = (
    'Marks a gate `queue` character by character and returns the marked text. A letter is a passenger of '
    'that boarding group, in upper case if they carry a bag. Other characters are copied. Groups are called '
    "in alphabetical order and stay called, and group 'a' is called from the start. A passenger of a called "
    'group boards, and normally is copied and adds 1 to a count. Any other passenger is normally turned away '
    'and written as a mark. When the count reaches `batch`, the next group is called and the count restarts '
    'at 0. At most one group is called after each character, and that call is written into the text.'
)
RULES = {
    'PAUSE': 'A space calls the next group and restarts the count.',
    'COMPANION': (
        'A passenger of the next group to be called boards if the character directly before in `queue` is a '
        'passenger whose own group was already called when they boarded.'
    ),
    'PRESSURE': (
        'When 2 passengers have been turned away with nobody boarding and no group called in between, the '
        'next group is called and the count restarts.'
    ),
    'BAG_SLOW': (
        'A boarding passenger with a bag adds 2 to the count, not 1. Any excess over `batch` is lost when '
        'the count restarts.'
    ),
    'CHECK_BAG': (
        "A boarding passenger's bag is checked in if the previous boarding passenger had a bag that was not "
        'checked in. A passenger whose bag is checked in is written in lower case, but is still counted as '
        'one with a bag.'
    ),
    'LATE': (
        'A boarding passenger whose group comes at least 2 before the latest called group adds nothing to '
        'the count, even with a bag.'
    ),
}
CHOICES = {
    'DOT': (
        "On: The mark for a passenger turned away is '.'. Off: The mark for a passenger turned away is '_'."
    ),
    'COUNT_REFUSED': (
        'On: A passenger turned away adds 1 to the count, with or without a bag. Off: A passenger turned '
        'away adds nothing to the count.'
    ),
    'SHOW_GROUP': (
        'On: Each call of a group is written after the current character as the number of groups now called. '
        "Off: Each call of a group is written after the current character as '|'."
    ),
    'TWO_OPEN': (
        "On: Groups 'a' and 'b' are called from the start, and nothing is written for this. Off: Only group "
        "'a' is called from the start, and nothing is written for this."
    ),
}

def mark_boarding_queue(queue: str, batch: int) -> str:
    called = 2 if TWO_OPEN else 1
    count = 0
    marked = ""
    if COMPANION:
        escort = False
    if PRESSURE:
        refused = 0
    if CHECK_BAG:
        bag_on_board = False
    for char in queue:
        advance = False
        if char.isalpha():
            group = ord(char.lower()) - ord("a") + 1
            boards = group <= called
            if COMPANION:
                boards = boards or (escort and group == called + 1)
                escort = group <= called
            if boards:
                weight = 1
                if BAG_SLOW:
                    if char.isupper():
                        weight = 2
                if LATE:
                    if called - group >= 2:
                        weight = 0
                count += weight
                if CHECK_BAG:
                    if bag_on_board:
                        char = char.lower()
                    bag_on_board = char.isupper()
            else:
                char = "." if DOT else "_"
                if COUNT_REFUSED:
                    count += 1
            if PRESSURE:
                refused = 0 if boards else refused + 1
                advance = refused == 2
        else:
            if COMPANION:
                escort = False
            if PAUSE:
                advance = char == " "
        marked += char
        if advance or count >= batch:
            called += 1
            count = 0
            marked += str(called) if SHOW_GROUP else "|"
            if PRESSURE:
                refused = 0
    return marked


# The generator of its calls.
INPUTS = (
    '`queue` is a text that starts with a letter and holds English letters in either case, spaces, commas '
    'and hyphens, and `batch` is a whole number of at least 1.'
)


def generate(rng, size):
    batch = rng.randint(3, 4)
    chars = []
    for i in range(size):
        letter = "abcdefghijklm"[max(0, i // batch + rng.choice([-2, -1, 0, 0, 0, 1, 1, 2, 3, 3]))]
        chars.append(" " if chars and rng.random() < 0.1 else rng.choice([letter, letter.upper()]))
    return dict(queue="".join(chars), batch=batch)


def generate_wide(rng, size):
    batch = rng.choice([1, 2, 2, 3, 4, 5, 6, 7, 8, 10, 12])
    length = size + rng.choice([0, batch, 2 * batch])
    queue = ""
    while len(queue) < length:
        group = len(queue) // batch + rng.choice([-3, -2, -1, 0, 0, 0, 1, 1, 2, 3])
        letter = "abcdefghijklmnopqrstuvwxyz"[max(0, min(25, group))]
        queue += "".join(rng.choice([letter, letter.upper()]) for _ in range(rng.choice([1, 1, 1, 2, 3])))
        if len(queue) < length and rng.random() < 0.2:
            queue += rng.choice([" ", " ", " ", ",", "-", ", ", "  "])
    return dict(queue=queue, batch=batch)
