# A model wrote this function with switches, from examples/subjects.txt:9.
SUMMARY = (
    "Tidies a table of captions (speaker, text, duration). A caption's text is taken as its words. "
    'Going through the table, a caption is merged into the previous row if that row is brief, judged '
    'against minimum, and their words together number at most max_words (at least 1); the row keeps its '
    'speaker, and words and durations are added. Returns the rows (speaker, words joined by spaces, '
    'duration).'
)
RULES = {
    'SPLIT': (
        'Before merging, a caption with more than max_words words is cut once into two captions, after half '
        'its words, rounded up; the second gets half the duration, rounded down, and the first the rest.'
    ),
    'ECHO': (
        'A caption with exactly the speaker and words that the previous row now has only adds its duration '
        'to that row; this is checked before any merge.'
    ),
    'PULL_BACK': (
        'A brief caption is also merged into a previous row that is not brief, under the same other '
        'conditions.'
    ),
    'SENTENCE': (
        "Nothing is merged into a row whose last word ends in '.', though its duration may still change."
    ),
    'DASH': (
        'When a caption with words is merged into a row whose speaker before the merge is another, its '
        "first word gets '-' directly in front, even if the row has no words."
    ),
    'BORROW': (
        'After all merging, from first to last, a row shorter than minimum takes what it lacks from the '
        "next row, but no more than that row's duration exceeds minimum."
    ),
}
CHOICES = {
    'INCLUSIVE': (
        'On: A duration equal to minimum is brief, as are shorter ones. Off: Only a duration below minimum '
        'is brief.'
    ),
    'LAST_SPEAKER': (
        "On: After a merge the row takes the merged caption's speaker instead of its own. Off: After a "
        "merge the row's speaker is unchanged."
    ),
    'DROP_BLANK': (
        'On: A caption without words is dropped at the very start. Off: A caption without words is treated '
        'like any other.'
    ),
    'END_TIMES': (
        'On: Each finished row shows the sum of the durations up to and including it. Off: Each finished '
        'row shows its own duration.'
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
def generate(rng, size):
    texts = ["No.", "Wait", "Yes", "Go on.", "and then", "Look", "I know", "over there", "we have to go right now.", "it is not that far", ""]
    minimum = rng.randint(3, 5)
    captions = []
    for _ in range(size):
        speaker, text = captions[-1][:2] if captions and rng.random() < 0.15 else (rng.choice("AB"), rng.choice(texts))
        captions.append((speaker, text, minimum + rng.choice([-2, -1, -1, 0, 0, 1, 2, 4])))
    return dict(captions=captions, minimum=minimum, max_words=rng.randint(3, 4))
