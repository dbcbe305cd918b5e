# A model wrote this function with switches, from examples/subjects.txt:145.
SUMMARY = (
    'Groups chat `messages` (sender, minute, text), given in time order, into blocks. Normally a message '
    'joins the last block if that has the same sender and is close in time, and otherwise starts a new '
    'block at the end. Closeness compares the distance in minutes with the allowed gap, which is '
    'normally `gap`. Returns (sender as shown, minute shown, texts) for each block.'
)
RULES = {
    'RETRACT': (
        'A message with an empty text is not added. If the last block is from its sender, it removes that '
        "block's last message, however old. A block that becomes empty is removed."
    ),
    'ECHO': (
        'A message that meets all conditions for joining a block whose last text equals its own is dropped '
        'and has no effect.'
    ),
    'QUESTION': "A block whose last text ends in '?' takes no further message.",
    'INTERJECTION': (
        'If the last block has a single message and is from another sender, a message may join the '
        'second-to-last block under the usual conditions. The blocks keep their order.'
    ),
    'PATIENCE': 'The allowed gap is 1 greater for a block that holds at least 2 messages.',
    'HEADER': "A block's sender is shown as an empty text if the block before it is from the same sender.",
}
CHOICES = {
    'FROM_LAST': (
        "On: Closeness is measured from the block's last message. Off: Closeness is measured from the "
        "block's first message."
    ),
    'INCLUSIVE': (
        'On: A distance equal to the allowed gap is close. Off: Only a distance below the allowed gap is '
        'close.'
    ),
    'SHOW_LAST': (
        'On: A block shows the minute of its last message. Off: A block shows the minute of its first '
        'message.'
    ),
    'IGNORE_CASE': (
        'On: Senders are put in lower case before anything else, and are shown that way. Off: Senders keep '
        'their case, and senders that differ in case are different.'
    ),
}

def group_chat_messages(messages: list[tuple[str, int, str]], gap: int) -> list[tuple[str, int, list[str]]]:
    blocks = []
    for sender, minute, text in messages:
        if IGNORE_CASE:
            sender = sender.lower()
        if RETRACT:
            if not text:
                if blocks and blocks[-1][0] == sender:
                    blocks[-1][1].pop()
                    if not blocks[-1][1]:
                        blocks.pop()
                continue
        owner, held = blocks[-1] if blocks else (None, [])
        if INTERJECTION:
            if len(blocks) > 1 and owner != sender and len(held) == 1:
                owner, held = blocks[-2]
        if owner == sender:
            distance = minute - (held[-1][0] if FROM_LAST else held[0][0])
            if PATIENCE:
                if len(held) >= 2:
                    distance -= 1
            joins = distance <= gap if INCLUSIVE else distance < gap
            if QUESTION:
                if held[-1][1].endswith("?"):
                    joins = False
            if joins:
                if ECHO:
                    if held[-1][1] == text:
                        continue
                held.append((minute, text))
                continue
        blocks.append((sender, [(minute, text)]))
    shown = [(sender, held[-1][0] if SHOW_LAST else held[0][0], [text for _, text in held]) for sender, held in blocks]
    if HEADER:
        shown = [("" if index and blocks[index - 1][0] == sender else sender, minute, texts) for index, (sender, minute, texts) in enumerate(shown)]
    return shown


# The generator of its calls.
INPUTS = (
    '`messages` is a non-empty list of triples of a name made of letters in any case, a whole number of '
    'at least 0 and a text of words, numbers and punctuation that may be empty, sorted by the number and with '
    'repeats allowed, and `gap` is a whole number of at least 1.'
)


def generate(rng, size):
    first, second = rng.sample(["ann", "bo", "cy"], 2)
    gap = rng.randint(2, 4)
    minute = rng.randint(0, 9)
    messages = []
    for _ in range(size):
        minute += rng.choice([0, 1, 1, 1, gap - 1, gap, gap + 1])
        sender = rng.choice([first] * 7 + [second] * 3 + [first.title()])
        messages.append((sender, minute, rng.choice(["ok", "ok", "ok", "hi", "hi", "yes", "why?", ""])))
    return dict(messages=messages, gap=gap)


def generate_wide(rng, size):
    names = rng.sample(["maria", "tom", "yusuf", "li", "christopher", "eve", "noor", "pavel", "zoe"], rng.randint(1, 4))
    names += names[:1] * 4
    pool = ["on my way", "Thanks!", "lunch?", "Are you there?", "see you at 8", "no", "sorry, running late", "lol",
            "Really? Wow", "call me", "which room?", "Good morning", "OK", "sounds good."]
    texts = rng.sample(pool, rng.randint(2, 5))
    gap = rng.choice([1, 2, 5, 6, 8, 10, 15, 30, 60])
    minute = rng.choice([0, rng.randint(1, 60), rng.randint(60, 1200)])
    messages = []
    for _ in range(size):
        sender = rng.choice(names)
        sender = rng.choice([sender] * 14 + [sender.title(), sender.upper()])
        messages.append((sender, minute, "" if rng.random() < 0.1 else rng.choice(texts)))
        minute += rng.choice([0, 1, 1, gap // 3, gap // 2, gap // 2, gap - 1, gap, gap, gap + 1, 2 * gap])
    return dict(messages=messages, gap=gap)
