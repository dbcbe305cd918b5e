# A model wrote this function with switches, from examples/subjects.txt:146.
SUMMARY = (
    "Orders a forum's comments (parent, votes, hour). Comments are numbered from 1 in input order; a "
    'parent of 0 means top level, and a reply has the number of an earlier comment as parent. Siblings '
    'are ordered by falling score, which is the votes unless a rule changes it, and each comment is '
    'followed by its replies. Comments whose score does not pass min_score are hidden with all their '
    'replies. Returns (number, depth, score), top level being depth 0.'
)
RULES = {
    'FRESH': 'A comment whose hour is at most 1 before the latest hour of all comments scores 1 more.',
    'REPLIES': 'A comment scores 1 more for each direct reply that it has in the input, up to 2.',
    'QUICK': 'A reply with the same hour as its parent in the input scores 1 less.',
    'CAP': 'After all other changes, a reply\'s score is cut to the final score of its parent in the input.',
    'FLATTEN': (
        'After scoring and before ordering and hiding, a reply to a comment that is itself a reply is '
        'treated as a direct reply to the top-level comment above it.'
    ),
    'RESCUE': (
        'If none of the top-level comments, or none of the replies to a shown comment, passes min_score, '
        'the first of them in sibling order is shown anyway, and its replies are treated as usual.'
    ),
}
CHOICES = {
    'INCLUSIVE': 'On: A score equal to min_score passes. Off: Only a score above min_score passes.',
    'NEWER': (
        'On: Of siblings with equal scores the one with the later hour comes first. Off: Of siblings with '
        'equal scores the one with the earlier hour comes first.'
    ),
    'LOW_NUMBER': (
        'On: With equal score and hour the lower number comes first. Off: With equal score and hour the '
        'higher number comes first.'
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
def generate(rng, size):
    comments = []
    hour = rng.randint(1, 9)
    for index in range(size):
        hour += rng.choice([0, 0, 0, 1, 2])
        parent = size + 5 if rng.random() < 0.08 else rng.choice([0, 0, index, rng.randint(0, index), rng.randint(0, index)])
        comments.append((parent, rng.choice([-1, 1, 2, 3, 3, 3, 4, 4]), hour))
    return dict(comments=comments, min_score=rng.randint(1, 2))
