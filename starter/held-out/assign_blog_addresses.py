# A model wrote this function with switches, from examples/subjects.txt:136.
SUMMARY = (
    "Gives blog titles unique addresses, in order. A title's words are its runs of letters and digits, "
    "in lower case; max_words of them (at least 1) are joined by '-' to form its slug. A slug already "
    "given gets '~' and the lowest number that makes it free. Each new title then joins the end of a "
    'queue of at most memory titles (at least 1), and a title that is exactly in the queue just gets '
    'its address again. Returns the addresses.'
)
RULES = {
    'DROP_SHORT': (
        'Before the cut to max_words, words of at most 2 letters without a digit are removed, unless no '
        'word would remain.'
    ),
    'NO_DOUBLE': 'Before the cut to max_words, a word that appears earlier in the same title is removed.',
    'EXTEND': (
        "A slug already given first takes one more of the title's remaining words, if there is one, on the "
        'side where it was cut, and keeps it even if a number is still needed.'
    ),
    'TOUCH': 'A title found in the queue moves to its end, as the newest.',
    'RELEASE': (
        'The address of a title that drops out of the queue is free again if it has a number; this happens '
        'after the new title got its address.'
    ),
    'SERIES': (
        'Before the cut to max_words and after any removals, a title of several words loses its first word '
        'if the title now at the end of the queue had the same first word after its own removals, before '
        'losing any.'
    ),
}
CHOICES = {
    'KEEP_START': 'On: The first max_words words are kept. Off: The last max_words words are kept.',
    'FROM_TWO': 'On: Numbers start at 2. Off: Numbers start at 1.',
    'NUMBER_FIRST': (
        "On: The number and '~' stand before the slug, as in 2~news. Off: The '~' and number stand after "
        'the slug, as in news~2.'
    ),
    'EVICT_OLDEST': (
        'On: When a new title finds the queue full, the title at the front drops out before it joins. Off: '
        'When a new title finds the queue full, the title at the end drops out before it joins.'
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
def generate(rng, size):
    pool = rng.sample(["Big news", "Big day out", "Big big day", "My big day", "Day by day", "Big news today", "News", "Tea for two", "Tea to go"], 3)
    titles = [rng.choice(pool) + rng.choice(["", "", "", "!"]) for _ in range(size)]
    return dict(titles=titles, max_words=rng.choice([1, 2, 2, 2]), memory=rng.choice([2, 2, 3]))
