# A model wrote this function with switches, from examples/subjects.txt:197.
SUMMARY = (
    'Draws a gift exchange from the square table `wishes`, whose people are numbered from 0. wishes[g][r] '
    'says how well giver g could give to receiver r; 0 excludes the pair, and nobody gives to themselves. '
    'Givers are handled one by one. A receiver is available to a giver if the pair is not excluded and '
    "the receiver has no giver yet. Normally a giver considers all available receivers, and a receiver's "
    'score is the wish. The giver takes the considered receiver with the highest score, and normally gets '
    'None if nobody is available. Returns (giver, receiver or None) in the order handled.'
)
RULES = {
    'NO_SWAP': 'A giver does not consider the person who gives to them, unless nobody else is available.',
    'CHAIN': (
        'If the receiver whom a giver takes has not been handled as a giver yet, that receiver is handled '
        'next.'
    ),
    'MUTUAL': 'A receiver scores 1 less if the table excludes them from giving to the giver who is choosing.',
    'LAST_CHANCE': (
        'A receiver scores 2 more if the table lets none of the givers still to be handled after the current '
        'one give to them. This includes the case that no giver is left.'
    ),
    'CONSOLE': 'A receiver scores 1 more for each earlier giver who considered them but took someone else.',
    'STEAL': (
        'A giver with nobody available takes over a receiver from an earlier giver, if their own wish for '
        "that receiver in the table is higher than the earlier giver's. Of several, they take the most "
        "recently assigned, even one who gives to them. The earlier giver's entry keeps its place and shows "
        'None, and that giver gets no new turn.'
    ),
}
CHOICES = {
    'LOW_TIES': (
        'On: A tie in score goes to the lowest receiver number. Off: A tie in score goes to the highest '
        'receiver number.'
    ),
    'FUSSY_FIRST': (
        'On: Before the draw, givers are sorted by their rising count of non-zero wishes for others; ties '
        'keep their order. Off: Givers are not sorted by their wishes.'
    ),
    'BACKWARDS': (
        'On: Before anything else changes their order, givers are lined up by falling number. Off: Before '
        'anything else changes their order, givers are lined up by rising number.'
    ),
    'FROM_ONE': (
        'On: In the result, people are numbered from 1. Off: In the result, people are numbered from 0.'
    ),
}

from typing import Optional


def draw_gift_exchange(wishes: list[list[int]]) -> list[tuple[int, Optional[int]]]:
    allowed = [[r for r, wish in enumerate(row) if wish and r != g] for g, row in enumerate(wishes)]
    waiting = list(range(len(wishes)))
    if BACKWARDS:
        waiting.reverse()
    if FUSSY_FIRST:
        waiting.sort(key=lambda g: len(allowed[g]))
    drawn = {}
    if CONSOLE:
        passed = [0] * len(wishes)
    while waiting:
        giver = waiting.pop(0)
        options = [r for r in allowed[giver] if r not in drawn.values()]
        if NO_SWAP:
            options = [r for r in options if drawn.get(r) != giver] or options
        scores = {r: wishes[giver][r] for r in options}
        for r in options:
            if MUTUAL:
                if not wishes[r][giver]:
                    scores[r] -= 1
            if LAST_CHANCE:
                if not any(r in allowed[g] for g in waiting):
                    scores[r] += 2
            if CONSOLE:
                scores[r] += passed[r]
                passed[r] += 1
        receiver = max(options, key=lambda r: (scores[r], -r if LOW_TIES else r), default=None)
        if STEAL:
            weaker = [g for g, r in drawn.items() if r in allowed[giver] and wishes[giver][r] > wishes[g][r]]
            if receiver is None and weaker:
                receiver = drawn[weaker[-1]]
                drawn[weaker[-1]] = None
        drawn[giver] = receiver
        if CHAIN:
            if receiver in waiting:
                waiting.remove(receiver)
                waiting.insert(0, receiver)
    if FROM_ONE:
        return [(g + 1, None if r is None else r + 1) for g, r in drawn.items()]
    return list(drawn.items())


# The generator of its calls.
INPUTS = (
    '`wishes` is a square table, a list of 1 or more rows, of whole numbers of at least 0 with 0 all '
    'along its diagonal; a row or a column may be all 0.'
)


def generate(rng, size):
    return {"wishes": [[0 if g == r else rng.choice([0, 0, 1, 2, 2, 3]) for r in range(size)] for g in range(size)]}


def generate_wide(rng, size):
    count = min(size, rng.randint(18, 21))
    top = rng.choice([2, 5, 6, 9, 10, 20, 50, 99])
    liked = [rng.randint(1, top)] + [max(1, top - rng.randint(0, 3)) for _ in range(4)]
    share = rng.choice([0.3, 0.5, 0.7, 0.9])
    people = range(count)
    return {"wishes": [[rng.choice(liked) if g != r and rng.random() < share else 0 for r in people] for g in people]}
