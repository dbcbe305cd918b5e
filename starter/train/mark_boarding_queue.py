# A model wrote this function with switches, from examples/subjects.txt:31.
SUMMARY = (
    "Marks a gate queue character by character. A letter is a passenger of that boarding group, 'a' "
    "first, in upper case if they carry a bag; other characters are copied. At the start only group 'a' "
    'is called. A passenger of a called group boards, is copied and is counted, and any other is turned '
    'away and written as a mark. When the count reaches batch (at least 1), the next group is called as '
    'well and the count restarts at 0. At most one group is called after each character.'
)
RULES = {
    'PAUSE': 'A space calls the next group and restarts the count.',
    'COMPANION': (
        'A passenger whose group is the next to be called boards too if the input character directly before '
        'is a passenger whose group was already called when they boarded.'
    ),
    'PRESSURE': (
        'When 2 passengers have been turned away with nobody boarding and no group called in between, the '
        'next group is called and the count restarts.'
    ),
    'BAG_SLOW': 'A boarding passenger with a bag counts twice; any excess is lost when the count restarts.',
    'CHECK_BAG': (
        'A boarding passenger with a bag is written in lower case if the previous boarding passenger took a '
        'bag on board; such a bag is not taken on board, but still counts as a bag otherwise.'
    ),
    'LATE': (
        'A boarding passenger whose group is at least 2 before the latest called group is not counted at '
        'all, even with a bag.'
    ),
}
CHOICES = {
    'DOT': (
        "On: The mark for a passenger turned away is '.'. Off: The mark for a passenger turned away is '_'."
    ),
    'COUNT_REFUSED': (
        'On: A passenger turned away is also counted, once. Off: A passenger turned away is not counted.'
    ),
    'SHOW_GROUP': (
        'On: Each call of a group is written after the current character as the number of groups now '
        "called. Off: Each call of a group is written after the current character as '|'."
    ),
    'TWO_OPEN': (
        "On: Group 'b' is also called from the start, without being written. Off: No further group is "
        'called from the start.'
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
def generate(rng, size):
    batch = rng.randint(3, 4)
    chars = []
    for i in range(size):
        letter = "abcdefghijklm"[max(0, i // batch + rng.choice([-2, -1, 0, 0, 0, 1, 1, 2, 3, 3]))]
        chars.append(" " if chars and rng.random() < 0.1 else rng.choice([letter, letter.upper()]))
    return dict(queue="".join(chars), batch=batch)
