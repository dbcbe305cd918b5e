# A model wrote this function with switches, from examples/subjects.txt:210.
SUMMARY = (
    "Gives a poem's lines their rhyme letters. `words` lists each line's last word, or '' for a stanza "
    'break, which is normally written as a space. `links` maps a word to one it rhymes with. From a '
    "line's word, links are normally followed until there is none or the next word has already been "
    "visited on the way. The word reached is the line's sound. A line takes the letter remembered for its "
    "sound. If there is none, it takes the next new letter from 'a' on (after 'z' comes 'a' again), which "
    'is then remembered for the sound. Returns the scheme as one text, in which a line is normally '
    'written as its letter.'
)
RULES = {
    'PLURAL': (
        "A line's word that ends in 's' and has no link at that moment loses that 's' for all purposes. "
        'Any change of case comes first.'
    ),
    'STOP_AT_KNOWN': (
        "Following links stops at the first word, the line's own included, for which a letter is "
        'remembered at that moment. That word is the sound.'
    ),
    'TWO_LINKS': 'At most 2 links are followed for a line.',
    'REFRAIN': (
        "A line's letter is written in upper case if its word has ended an earlier line, in any stanza. "
        'Words are compared after any change that another rule makes to them.'
    ),
    'COUPLET': (
        'When a line takes the same letter, ignoring case, as the line directly before it with no break '
        'between, the letter remembered for its sound is forgotten afterwards. Other words for which that '
        'letter is remembered keep it.'
    ),
    'LEARN': (
        'When a line gets a new letter and its word has a link, that link is removed for all later lines. '
        'The letter is remembered for the word as well as for its sound.'
    ),
}
CHOICES = {
    'STANZA_FORGETS': (
        'On: A stanza break forgets all remembered letters and resets nothing else, so new letters go on '
        'through the alphabet. Off: Remembered letters last over a stanza break.'
    ),
    'MERGE_BREAKS': (
        'On: A stanza break directly after a stanza break is not written. Off: Every stanza break is '
        'written.'
    ),
    'MARK_SINGLE': (
        'On: As the last step, a letter that only one line of the poem has, ignoring case, is replaced by '
        "'-'. Off: A letter that only one line of the poem has is written like any other."
    ),
    'IGNORE_CASE': (
        "On: The lines' words are put in lower case before anything else. Off: The lines' words keep "
        'their case, and case matters.'
    ),
}

from string import ascii_lowercase


def write_rhyme_scheme(words: list[str], links: dict[str, str]) -> str:
    if LEARN:
        links = dict(links)
    letters = {}
    count = 0
    scheme = ""
    if REFRAIN:
        seen = set()
    for word in words:
        if not word:
            if STANZA_FORGETS:
                letters = {}
            if MERGE_BREAKS:
                if scheme.endswith(" "):
                    continue
            scheme += " "
            continue
        if IGNORE_CASE:
            word = word.lower()
        if PLURAL:
            if word not in links and word.endswith("s"):
                word = word[:-1]
        path = [word]
        while path[-1] in links and links[path[-1]] not in path:
            if STOP_AT_KNOWN:
                if path[-1] in letters:
                    break
            if TWO_LINKS:
                if len(path) > 2:
                    break
            path.append(links[path[-1]])
        sound = path[-1]
        if sound not in letters:
            letters[sound] = ascii_lowercase[count % len(ascii_lowercase)]
            count += 1
            if LEARN:
                links.pop(word, None)
                letters[word] = letters[sound]
        letter = letters[sound]
        if COUPLET:
            if scheme[-1:].lower() == letter:
                del letters[sound]
        if REFRAIN:
            if word in seen:
                letter = letter.upper()
            seen.add(word)
        scheme += letter
    if MARK_SINGLE:
        scheme = "".join("-" if char != " " and scheme.lower().count(char.lower()) == 1 else char for char in scheme)
    return scheme


# The generator of its calls.
INPUTS = (
    '`words` is a non-empty list of words of at least 2 letters in any case, with repeats, and of empty '
    'texts, and `links` is a possibly empty dict from lower-case words to other lower-case words, which '
    'may form chains and cycles.'
)


def generate(rng, size):
    chain = rng.sample(["day", "way", "say", "bay", "ray"], 5)
    links = dict(zip(chain, chain[1:]))
    if rng.random() < 0.6:
        links[chain[-1]] = rng.choice(chain[:3])
    links["sea"] = "tree"
    if rng.random() < 0.5:
        links["tree"] = "sea"
    words = []
    while len(words) < size:
        word = rng.choice(chain + ["sea", "tree"]) + rng.choice([""] * 7 + ["s"])
        if words and rng.random() < 0.15:
            words += [""] * rng.choice([1, 1, 2])
        else:
            words.append(word.title() if rng.random() < 0.07 else word)
    return {"words": words[:size], "links": links}


def generate_wide(rng, size):
    families = [text.split() for text in [
        "night light bright sight delight flight", "rain plain train chain refrain lane", "heart art part start chart",
        "moon tune spoon afternoon dune", "rose goes knows close shows", "shore door floor roar score",
    ]]
    links, pool = {}, []
    for family in rng.sample(families, rng.randint(1, 4)):
        chain = rng.sample(family, rng.randint(2, len(family)))
        links.update(zip(chain, chain[1:]))
        if rng.random() < 0.5:
            links[chain[-1]] = rng.choice(chain[:-1])
        pool += chain
    if rng.random() < (0.4 if size > 26 else 0.04):
        return {"words": rng.sample(sum(families, []), min(size, 32)), "links": {}}
    words = []
    while len(words) < size:
        word = rng.choice(pool)
        if rng.random() < 0.12 and not word.endswith("s"):
            word += "s"
        word = rng.choice([word] * 16 + [word.title(), word.upper()])
        words += [""] * rng.choice([1, 1, 2, 3]) if size > 1 and rng.random() < 0.13 else [word]
    return {"words": words[:size], "links": links}
