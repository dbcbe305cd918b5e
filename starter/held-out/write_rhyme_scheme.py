# A model wrote this function with switches, from examples/subjects.txt:210.
SUMMARY = (
    "Gives a poem's lines their rhyme letters. words lists each line's last word, or '' for a stanza "
    'break, which is written as a space. links maps a word to one it rhymes with. From a word, links '
    'are followed until there is none or the next word has already been visited; the word reached is '
    "its sound. A line takes the letter remembered for its sound, or else the next new letter from 'a' "
    "on (after 'z' comes 'a' again), which is then remembered. Returns the scheme as one text."
)
RULES = {
    'PLURAL': (
        "After any lowering of case, a line's word that at that moment has no link and ends in 's' loses "
        "that 's' for all purposes."
    ),
    'STOP_AT_KNOWN': (
        "Following links stops at the first word, the line's own included, for which a letter is now "
        'remembered, and that word is the sound.'
    ),
    'TWO_LINKS': 'At most 2 links are followed for a line.',
    'REFRAIN': (
        "A line's letter is written in upper case if its word, after any adjustment, has ended an earlier "
        'line, in any stanza.'
    ),
    'COUPLET': (
        'When a line takes the same letter, ignoring case, as the line directly before it with no break '
        'between, the letter remembered for its sound is then forgotten, but not for other words.'
    ),
    'LEARN': (
        'When a line gets a new letter and its word has a link, that link is removed for later lines, and '
        'the letter is remembered for the word as well as for its sound.'
    ),
}
CHOICES = {
    'STANZA_FORGETS': (
        'On: A stanza break forgets all remembered letters, while new letters go on through the alphabet '
        'and removed links stay removed. Off: Remembered letters last over a stanza break.'
    ),
    'MERGE_BREAKS': 'On: A break directly after a break is not written. Off: Every break is written.',
    'MARK_SINGLE': (
        "On: At the end, a letter that only one line has, in either case, is replaced by '-'. Off: Letters "
        'that only one line has stay.'
    ),
    'IGNORE_CASE': (
        "On: The lines' words are first put in lower case. Off: Words keep their case, and case matters."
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
        words += [""] * rng.choice([1, 1, 2]) if words and rng.random() < 0.15 else [word.title() if rng.random() < 0.07 else word]
    return {"words": words[:size], "links": links}
