# A model wrote this function with switches, from examples/subjects.txt:145.
SUMMARY = (
    'Groups chat messages (sender, minute, text), given in time order, into blocks. A message joins the '
    'last block if that has the same sender and is close in time, judged by gap; otherwise it starts a '
    'new block at the end. Returns (sender, minute, texts) for each block.'
)
RULES = {
    'RETRACT': (
        'A message with an empty text is not added; it removes the last message of the last block if that '
        "block is its sender's, and a block that becomes empty is removed."
    ),
    'ECHO': (
        'A message that meets all conditions for joining a block whose last text equals its own is dropped '
        'and has no effect.'
    ),
    'QUESTION': 'A block whose last text ends in \'?\' takes no further message.',
    'INTERJECTION': (
        'If the last block has a single message and another sender, a message may join the block before it '
        'under the usual conditions; the blocks keep their order.'
    ),
    'PATIENCE': 'The allowed gap is 1 greater for a block that holds at least 2 messages.',
    'HEADER': 'A block\'s sender is shown as an empty text if the block before it has the same sender.',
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
        'On: Senders are lowercased before anything else, also in the result. Off: Senders that differ in '
        'case are different.'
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
