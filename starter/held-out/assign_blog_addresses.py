# A model wrote this function with switches, from examples/subjects.txt:136.
SUMMARY = (
    'Gives blog `titles` their addresses, in order. A queue remembers at most `memory` titles, and a '
    'title that is in the queue, spelt exactly the same, gets its address again. Any other title is new. '
    'Its words are its runs of letters and digits, in lower case. They are normally cut to at most '
    "`max_words` and joined by '-' to form its slug. The address is the slug if that is free, and "
    "otherwise normally the slug combined with '~' and the lowest number that makes it free. An address "
    'once given normally stays taken. The new title then joins the end of the queue. Returns the address '
    'for each title.'
)
RULES = {
    'DROP_SHORT': (
        'Before the cut to `max_words`, words of at most 2 letters without a digit are removed, unless no '
        'word would remain.'
    ),
    'NO_DOUBLE': 'Before the cut to `max_words`, a word that appears earlier in the same title is removed.',
    'EXTEND': (
        'A slug that is taken first gets back one of the words lost in the cut to `max_words`, the one '
        'next to it, if there is one. It keeps that word even if a number is still needed.'
    ),
    'TOUCH': 'A title found in the queue moves to its end, as the newest.',
    'RELEASE': (
        "When a title drops out of the queue, its address is free again if it has a '~' number. This "
        'happens after the new title has got its address.'
    ),
    'SERIES': (
        'Just before the cut to `max_words`, a title of several words loses its first word if the title '
        'now at the end of the queue has the same first word. For both titles, the words that count are '
        'those left by all other rules that remove words, before this rule takes any.'
    ),
}
CHOICES = {
    'KEEP_START': (
        "On: The cut keeps a title's first `max_words` words. Off: The cut keeps a title's last "
        '`max_words` words.'
    ),
    'FROM_TWO': 'On: The numbers for taken slugs start at 2. Off: The numbers for taken slugs start at 1.',
    'NUMBER_FIRST': (
        "On: The number and '~' stand before the slug, as in 2~news. Off: The '~' and number stand after "
        'the slug, as in news~2.'
    ),
    'EVICT_OLDEST': (
        'On: When the queue is full, the title at its front drops out before a new title joins. Off: When '
        'the queue is full, the title at its end drops out before a new title joins.'
    ),
}

import re


def assign_blog_addresses(titles: list[str], max_words: int, memory: int) -> list[str]:
    queue = {}
    given = set()
    addresses = []
    if SERIES:
        openings = {}
    for title in titles:
        if title in queue:
            if TOUCH:
                queue[title] = queue.pop(title)
            addresses.append(queue[title])
            continue
        words = re.findall(r"[^\W_]+", title.lower())
        if DROP_SHORT:
            words = [word for word in words if len(word) > 2 or not word.isalpha()] or words
        if NO_DOUBLE:
            words = list(dict.fromkeys(words))
        if SERIES:
            openings[title] = words[:1]
            if queue and len(words) > 1 and openings[list(queue)[-1]] == words[:1]:
                words = words[1:]
        slug = "-".join(words[:max_words] if KEEP_START else words[-max_words:])
        if EXTEND:
            if slug in given:
                slug = "-".join(words[:max_words + 1] if KEEP_START else words[-max_words - 1:])
        address = slug
        number = 2 if FROM_TWO else 1
        while address in given:
            address = f"{number}~{slug}" if NUMBER_FIRST else f"{slug}~{number}"
            number += 1
        if len(queue) >= memory:
            leaving = list(queue)[0] if EVICT_OLDEST else list(queue)[-1]
            if RELEASE:
                if "~" in queue[leaving]:
                    given.remove(queue[leaving])
            del queue[leaving]
        given.add(address)
        queue[title] = address
        addresses.append(address)
    return addresses


# The generator of its calls.
INPUTS = (
    '`titles` is a non-empty list of texts, with repeats, each of at least one word and made of ASCII '
    'letters in any case, digits, spaces and punctuation, and `max_words` and `memory` are whole numbers '
    'of at least 1.'
)


def generate(rng, size):
    pool = rng.sample(["Big news", "Big day out", "Big big day", "My big day", "Day by day", "Big news today", "News",
                       "Tea for two", "Tea to go"], 3)
    titles = [rng.choice(pool) + rng.choice(["", "", "", "!"]) for _ in range(size)]
    return dict(titles=titles, max_words=rng.choice([1, 2, 2, 2]), memory=rng.choice([2, 2, 3]))


def generate_wide(rng, size):
    openings = ["Garden diary:", "How to", "Top 10", "My", "Notes on", "Step by step:", "The", "Q3", "Editor's pick:"]
    topics = ["bread", "winter recipes", "plant tomatoes in a small garden", "books of 2024", "a face-to-face meeting",
              "walks and more walks around the old harbour town", "repair an old bike chain", "TV shows", "go on"]
    openings, topics = rng.sample(openings, rng.randint(1, 3)), rng.sample(topics, rng.randint(1, 3))
    memory = rng.choice([1, 1, 2, 3, 4, 5, 6, 8])
    pool = []
    for _ in range(memory + rng.randint(1, 4)):
        title = f"{rng.choice(openings)} {rng.choice(topics)}" + rng.choice(["", "", "", "!", "?", " (part 2)"])
        pool.append(rng.choice([title] * 5 + [title.title(), title.upper()]))
    titles = [rng.choice(pool) for _ in range(size)]
    return dict(titles=titles, max_words=rng.choice([1, 2, 3, 3, 4, 5, 6, 7]), memory=memory)
