# A model wrote this function with switches, from examples/subjects.txt:143.
SUMMARY = (
    "Ranks a search box's completions. history lists (phrase, hits); entries of the same phrase are "
    'combined into one. A phrase matches if it starts with prefix. Again and again, the scores of the '
    'remaining matches are worked out afresh, starting from their hits, and the best is listed next, '
    'until none remains. Returns (phrase, score when it was picked) in that order.'
)
RULES = {
    'INNER': (
        'A phrase that does not start with prefix also matches if one of its later words does, but scores 1 '
        'less.'
    ),
    'VARY': 'A phrase scores 1 less for each listed phrase that has the same first word.',
    'EXTEND': (
        'A phrase scores 2 more if it starts with the phrase listed last, compared by characters and not by '
        'words.'
    ),
    'SHORT_FIRST': (
        'A phrase is not considered while it starts with another remaining match, compared by characters '
        'and not by words; this is the first narrowing.'
    ),
    'SAME_END': (
        'Just before the pick, phrases with the same last word as the phrase listed last are set aside, '
        'unless none would remain.'
    ),
    'RUNNER_UP': (
        'A considered phrase that ties for the best score but is not picked gains 1 hit for all later '
        'rounds.'
    ),
}
CHOICES = {
    'ADD_UP': (
        'On: The hits of a repeated phrase are added up. Off: A repeated phrase has the hits of its last '
        'entry.'
    ),
    'ALPHABETIC': (
        'On: A tie goes to the phrase that sorts first by character code, capitals before small letters. '
        'Off: A tie goes to the phrase that appears first in history.'
    ),
    'KEEP_EXACT': 'On: A phrase equal to prefix is a match. Off: A phrase equal to prefix is left out.',
    'IGNORE_CASE': (
        'On: Phrases and prefix are put in lower case before anything else. Off: Case is kept and matters.'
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
def generate(rng, size):
    history = []
    for _ in range(size):
        phrase = rng.choice(["car", "car", "cart", "cat", "red"]) + rng.choice(["", "", " toy", " toy", " car"])
        history.append((phrase.capitalize() if rng.random() < 0.08 else phrase, rng.randint(2, 4)))
    return {"history": history, "prefix": rng.choice(["c", "ca", "car", "car"])}
