# A model wrote this function with switches, from examples/subjects.txt:146.
SUMMARY = (
    "Orders a forum's `comments` (parent, votes, hour), which are numbered from 1 in input order. A parent "
    "of 0 means top level, and a reply has the number of an earlier comment as parent. A comment's score is "
    'its votes unless a rule changes it. Siblings are ordered by falling score, and each comment is '
    'followed by its replies. A comment whose score does not pass `min_score` is normally hidden, with '
    'everything below it. Returns (number, depth, score) for each shown comment, top level being depth 0.'
)
RULES = {
    'FRESH': 'A comment whose hour is at most 1 before the latest hour of all comments scores 1 more.',
    'REPLIES': (
        'A comment scores 1 more for each direct reply that it has in the input, hidden or not, but at most '
        '2 more.'
    ),
    'QUICK': 'A reply with the same hour as its parent in the input scores 1 less.',
    'CAP': (
        "As the last change to its score, a reply's score is cut to at most the final score of its parent "
        'in the input.'
    ),
    'FLATTEN': (
        'After scoring and before ordering and hiding, a reply to a comment that is itself a reply is '
        'treated as a direct reply to the top-level comment above it.'
    ),
    'RESCUE': (
        'If none of the top-level comments passes `min_score`, the first of them in sibling order is shown '
        'anyway. The same holds for the direct replies to any shown comment. The replies to a comment shown '
        'in this way are treated as usual.'
    ),
}
CHOICES = {
    'INCLUSIVE': (
        'On: A score passes if it is at least `min_score`. Off: A score passes only if it is above '
        '`min_score`.'
    ),
    'NEWER': (
        'On: Of siblings with equal scores the one with the later hour comes first. Off: Of siblings with '
        'equal scores the one with the earlier hour comes first.'
    ),
    'LOW_NUMBER': (
        'On: Of siblings with equal score and hour, the one with the lower number comes first. Off: Of '
        'siblings with equal score and hour, the one with the higher number comes first.'
    ),
    'ORPHANS': (
        'On: A comment whose parent is neither 0 nor an earlier comment is at top level. Off: A comment '
        'whose parent is neither 0 nor an earlier comment is scored like a top-level one but never shown, '
        'and neither are its replies.'
    ),
}

def order_forum_comments(comments: list[tuple[int, int, int]], min_score: int) -> list[tuple[int, int, int]]:
    parents = {}
    scores = {}
    for number, (given, score, hour) in enumerate(comments, 1):
        parent = given if 0 <= given < number else 0 if ORPHANS else -1
        if FRESH:
            if max(other[2] for other in comments) - hour <= 1:
                score += 1
        if REPLIES:
            score += min(2, sum(other[0] == number for other in comments[number:]))
        if QUICK:
            if parent > 0 and comments[parent - 1][2] == hour:
                score -= 1
        if CAP:
            if parent > 0:
                score = min(score, scores[parent])
        if FLATTEN:
            if parent > 0 and parents[parent] > 0:
                parent = parents[parent]
        parents[number], scores[number] = parent, score
    ranked = sorted(scores, key=lambda number: (-scores[number], -comments[number - 1][2] if NEWER else comments[number - 1][2], number if LOW_NUMBER else -number))
    thread = []
    pending = [(0, -1)]
    while pending:
        current, depth = pending.pop()
        if current:
            thread.append((current, depth, scores[current]))
        replies = [number for number in ranked if parents[number] == current]
        shown = [number for number in replies if (scores[number] >= min_score if INCLUSIVE else scores[number] > min_score)]
        if RESCUE:
            shown = shown or replies[:1]
        pending += [(number, depth + 1) for number in reversed(shown)]
    return thread


# The generator of its calls.
INPUTS = (
    '`comments` is a non-empty list of triples of whole numbers, of which the first is at least 0 and need '
    'not be the number of an earlier entry, the second may be negative, and the third is at least 0 and '
    'never falls along the list, and `min_score` is a whole number that may be 0 or negative.'
)


def generate(rng, size):
    comments = []
    hour = rng.randint(1, 9)
    for index in range(size):
        hour += rng.choice([0, 0, 0, 1, 2])
        parents = [0, 0, index, rng.randint(0, index), rng.randint(0, index)]
        parent = size + 5 if rng.random() < 0.08 else rng.choice(parents)
        comments.append((parent, rng.choice([-1, 1, 2, 3, 3, 3, 4, 4]), hour))
    return dict(comments=comments, min_score=rng.randint(1, 2))


def generate_wide(rng, size):
    min_score = rng.choice([-10, -3, -1, 0, 0, 1, 3, 5, 10, 25, 100])
    spread = 5 + abs(min_score)
    gains = [-rng.randint(2, spread), -1, 0, 1, 2, 2] + [rng.randint(3, 2 * spread) for _ in range(3)] * 2
    comments = []
    hour = rng.choice([0, rng.randint(1, 23), rng.randint(24, 500)])
    for index in range(size):
        parent = rng.choice([0, 0, index, index, rng.randint(0, index), rng.randint(0, index)])
        if rng.random() < 0.08:
            parent = index + rng.choice([1, 2, 3, rng.randint(4, 90)])
        comments.append((parent, min_score + rng.choice(gains), hour))
        hour += rng.choice([0, 0, 0, 0, 1, 1, 2, rng.randint(3, 24)])
    return dict(comments=comments, min_score=min_score)
