# A model wrote this function with switches, from examples/subjects.txt:143.
SUMMARY = (
    "Ranks a search box's completions. `history` lists (phrase, hits), and entries of the same phrase are "
    'combined into one. A phrase normally matches if it starts with `prefix`. In each round the scores of '
    'the remaining matches are worked out afresh, starting from their hits, and one match is picked and '
    'listed next, normally the one with the highest score. This goes on until none remains. Returns (phrase, '
    'score when it was picked) in that order.'
)
RULES = {
    'INNER': (
        'A phrase that does not start with `prefix` still matches if one of its later words does, but scores '
        '1 less.'
    ),
    'VARY': 'A phrase scores 1 less for each phrase listed so far that has the same first word.',
    'EXTEND': (
        'A phrase scores 2 more if it starts with the phrase listed last, compared by characters and not by '
        'words.'
    ),
    'SHORT_FIRST': (
        'A phrase is passed over while it starts with another remaining match, compared by characters and '
        'not by words. This comes before any other rule passes over phrases.'
    ),
    'SAME_END': (
        'Phrases with the same last word as the phrase listed last are passed over in a round, unless that '
        'leaves none to pick. This comes after any other rule has passed over phrases.'
    ),
    'RUNNER_UP': (
        'A phrase that has the same score as the phrase picked in a round gains 1 hit for all later rounds, '
        'unless a rule passed it over in that round.'
    ),
}
CHOICES = {
    'ADD_UP': (
        'On: The hits of a repeated phrase are added up. Off: A repeated phrase has the hits of its last '
        'entry.'
    ),
    'ALPHABETIC': (
        'On: A tie in score goes to the phrase that sorts first by character code, capitals before small '
        'letters. Off: A tie in score goes to the phrase that appears first in `history`.'
    ),
    'KEEP_EXACT': 'On: A phrase equal to `prefix` is a match. Off: A phrase equal to `prefix` is no match.',
    'IGNORE_CASE': (
        'On: The phrases and `prefix` are put in lower case before anything else. Off: The phrases and '
        '`prefix` keep their case, and case matters.'
    ),
}

def rank_completions(history: list[tuple[str, int]], prefix: str) -> list[tuple[str, int]]:
    if IGNORE_CASE:
        history = [(phrase.lower(), count) for phrase, count in history]
        prefix = prefix.lower()
    hits = {}
    for phrase, count in history:
        matches = phrase.startswith(prefix)
        if INNER:
            matches = matches or any(word.startswith(prefix) for word in phrase.split()[1:])
        if not KEEP_EXACT:
            matches = matches and phrase != prefix
        if matches:
            hits[phrase] = hits.get(phrase, 0) + count if ADD_UP else count
    ranked = []
    while hits:
        options = sorted(hits) if ALPHABETIC else list(hits)
        if SHORT_FIRST:
            options = [phrase for phrase in options if not any(other != phrase and phrase.startswith(other) for other in hits)]
        if SAME_END:
            if ranked:
                options = [phrase for phrase in options if phrase.split()[-1:] != ranked[-1][0].split()[-1:]] or options
        scores = {phrase: hits[phrase] for phrase in options}
        if INNER:
            for phrase in options:
                if not phrase.startswith(prefix):
                    scores[phrase] -= 1
        if VARY:
            for phrase in options:
                scores[phrase] -= sum(other.split()[:1] == phrase.split()[:1] for other, _ in ranked)
        if EXTEND:
            for phrase in options:
                if ranked and phrase.startswith(ranked[-1][0]):
                    scores[phrase] += 2
        best = max(options, key=scores.get)
        if RUNNER_UP:
            for phrase in options:
                if scores[phrase] == scores[best]:
                    hits[phrase] += 1
        ranked.append((best, scores[best]))
        del hits[best]
    return ranked


# The generator of its calls.
INPUTS = (
    '`history` is a non-empty list of pairs of a phrase, which may repeat, and a whole number of at least 1, '
    'where a phrase is words of letters in any case with single spaces between them, and `prefix` is a '
    'non-empty text of letters in any case and spaces that starts with a letter.'
)


def generate(rng, size):
    history = []
    for _ in range(size):
        phrase = rng.choice(["car", "car", "cart", "cat", "red"]) + rng.choice(["", "", " toy", " toy", " car"])
        history.append((phrase.capitalize() if rng.random() < 0.08 else phrase, rng.randint(2, 4)))
    return {"history": history, "prefix": rng.choice(["c", "ca", "car", "car"])}


def generate_wide(rng, size):
    words = rng.choice([
        ["tea", "team", "teapot", "teacher"], ["sun", "sunset", "sunflower", "summer"],
        ["book", "bookshop", "booking", "boots"], ["water", "waterfall", "watermelon", "watch"],
        ["photo", "photograph", "photographer", "phone"], ["garden", "gardener", "gardening", "garlic"],
    ])
    ends = rng.sample([" ideas", " gifts", " near me", " for kids", " price", " jobs in town"], 2)
    start = rng.choice(["best ", "cheap ", "my new ", "local "])
    base, spread = rng.choice([1, 1, 5, 20, 300]), rng.choice([1, 2, 2, 4, 12])
    history = []
    for _ in range(size):
        phrase = rng.choice(["", "", "", start]) + rng.choice(words + words[:1]) + rng.choice(["", ""] + ends)
        phrase = rng.choice([phrase] * 14 + [phrase.capitalize(), phrase.title(), phrase.upper()])
        history.append((phrase, base + rng.randint(0, spread)))
    prefix = rng.choice([words[0]] * 4 + [words[0][:1], words[0][:2], words[0][:4], words[1], words[0] + ends[0][:2]])
    return {"history": history, "prefix": rng.choice([prefix] * 14 + [prefix.capitalize(), prefix.upper()])}
