# A model wrote this function with switches, from examples/subjects.txt:9.
SUMMARY = (
    "Tidies `captions` (speaker, text, duration) into rows, going through them in order. A caption's text "
    'is taken as its words. A row or caption is brief if its duration is short, judged against `minimum`. '
    'Normally a caption is merged into the previous row if that row is brief and their words together '
    "number at most `max_words`; otherwise it starts a new row. A merge appends the caption's words to "
    'the row and adds its duration. Returns (speaker, words joined by spaces, time) for each row.'
)
RULES = {
    'SPLIT': (
        'Before any merging, a caption with more than `max_words` words is cut once into two captions of the '
        'same speaker. The first gets half the words and half the duration, both rounded up, and the second '
        'gets the rest.'
    ),
    'ECHO': (
        'A caption with exactly the speaker and words that the previous row now has only adds its duration to '
        'that row. This is checked first and does not count as a merge.'
    ),
    'PULL_BACK': (
        'A brief caption can be merged into the previous row even if that row is not brief. All other '
        'conditions for a merge still hold.'
    ),
    'SENTENCE': (
        "No caption is merged into a row whose last word ends in '.'. Other rules may still change that row's "
        'duration.'
    ),
    'DASH': (
        'When a caption with words is merged into a row that until then has a different speaker, the '
        "caption's first word gets '-' directly in front, even if the row has no words."
    ),
    'BORROW': (
        'After all merging, the rows are gone through from first to last. A row with a duration below '
        "`minimum` takes what it lacks from the next row, but only as far as the next row's duration exceeds "
        '`minimum`.'
    ),
}
CHOICES = {
    'INCLUSIVE': (
        'On: A duration of at most `minimum` is brief. Off: Only a duration below `minimum` is brief.'
    ),
    'LAST_SPEAKER': (
        'On: After a merge, the row has the speaker of the merged caption. Off: After a merge, the row keeps '
        'its speaker.'
    ),
    'DROP_BLANK': (
        'On: A caption without words is dropped at the very start. Off: A caption without words is treated '
        'like any other.'
    ),
    'END_TIMES': (
        'On: The time shown for a row is the sum of the final durations of all rows up to and including it. '
        'Off: The time shown for a row is its own final duration.'
    ),
}

def tidy_caption_table(captions: list[tuple[str, str, int]], minimum: int, max_words: int) -> list[tuple[str, str, int]]:
    pieces = [(speaker, text.split(), duration) for speaker, text, duration in captions]
    if DROP_BLANK:
        pieces = [piece for piece in pieces if piece[1]]
    if SPLIT:
        parts = []
        for speaker, words, duration in pieces:
            if len(words) > max_words:
                half = (len(words) + 1) // 2
                parts += [(speaker, words[:half], duration - duration // 2), (speaker, words[half:], duration // 2)]
            else:
                parts.append((speaker, words, duration))
        pieces = parts
    rows = []
    for speaker, words, duration in pieces:
        if rows:
            owner, held, time = rows[-1]
            if ECHO:
                if (owner, held) == (speaker, words):
                    rows[-1][2] += duration
                    continue
            shortest = min(time, duration) if PULL_BACK else time
            merge = (shortest <= minimum if INCLUSIVE else shortest < minimum) and len(held) + len(words) <= max_words
            if SENTENCE:
                if held and held[-1].endswith("."):
                    merge = False
            if merge:
                if DASH:
                    if words and speaker != owner:
                        words = ["-" + words[0]] + words[1:]
                rows[-1] = [speaker if LAST_SPEAKER else owner, held + words, time + duration]
                continue
        rows.append([speaker, words, duration])
    if BORROW:
        for row, following in zip(rows, rows[1:]):
            amount = max(0, min(minimum - row[2], following[2] - minimum))
            row[2] += amount
            following[2] -= amount
    if END_TIMES:
        for row, following in zip(rows, rows[1:]):
            following[2] += row[2]
    return [(speaker, " ".join(words), duration) for speaker, words, duration in rows]


# The generator of its calls.
INPUTS = (
    '`captions` is a non-empty list of (speaker, text, duration), where the speaker is a capitalised '
    "name, the text is empty or words in any case with single spaces between them, some ending in '.', "
    "',', '?' or '!', and the duration, like `minimum` and `max_words`, is a whole number of at least 1."
)


def generate(rng, size):
    texts = ["No.", "Wait", "Yes", "Go on.", "and then", "Look", "I know", "over there",
             "we have to go right now.", "it is not that far", ""]
    minimum = rng.randint(3, 5)
    captions = []
    for _ in range(size):
        speaker, text = rng.choice(["Ann", "Bob"]), rng.choice(texts)
        if captions and rng.random() < 0.15:
            speaker, text = captions[-1][:2]
        captions.append((speaker, text, minimum + rng.choice([-2, -1, -1, 0, 0, 1, 2, 4])))
    return dict(captions=captions, minimum=minimum, max_words=rng.randint(3, 4))


def generate_wide(rng, size):
    names = ["Maria", "Tom", "Narrator", "Yusuf", "Li", "Christopher", "Noor", "Host", "Zoe"]
    speakers = rng.sample(names, rng.randint(1, 4))
    phrases = ["Hello.", "Really?", "Listen,", "Stop!", "maybe", "Thank you.", "after dinner", "Not yet.", "my brother",
               "Where were you?", "the train left", "Come back tomorrow.", "if the weather holds", "OK"]
    minimum = rng.choice([1, 2, 6, 8, 10, 15, 40, 1200])
    max_words = rng.choice([1, 2, 5, 5, 6, 7, 8, 10, 12])
    captions = []
    for _ in range(size):
        count = rng.choice([0, 1, 1, 1, 1, 1, 1 + max_words // 4, 1 + max_words // 4, 1 + max_words // 2])
        speaker, text = rng.choice(speakers), " ".join(rng.sample(phrases, count))
        if captions and rng.random() < 0.12:
            speaker, text = captions[-1][:2]
        short = rng.randint(1, max(1, minimum - 1))
        captions.append((speaker, text, rng.choice([short, short, minimum, rng.randint(minimum, 2 * minimum + 1)])))
    return dict(captions=captions, minimum=minimum, max_words=max_words)
