# A model wrote this function with switches, from examples/subjects.txt:197.
SUMMARY = (
    'Draws a gift exchange from a square table of whole numbers: wishes[g][r] says how well giver g '
    'could give to receiver r, and 0 excludes the pair. People are numbered from 0 and never give to '
    'themselves. Givers are handled one by one, by default in rising order. Each takes the considered '
    'receiver with the highest score, which starts as the wish, among those who are not excluded and '
    'have no giver yet. Returns (giver, receiver or None) in the order handled.'
)
RULES = {
    'NO_SWAP': 'A giver does not consider the person who gives to them, unless nobody else is available.',
    'CHAIN': 'A receiver who has not been handled as a giver yet is handled next.',
    'MUTUAL': 'A receiver scores 1 less if the table excludes them from giving to this giver.',
    'LAST_CHANCE': (
        'A receiver scores 2 more if the table lets none of the givers still to be handled after this one '
        'give to them, which is also so when none is left.'
    ),
    'CONSOLE': 'A receiver scores 1 more for each earlier giver who considered them but took someone else.',
    'STEAL': (
        'A giver with nobody available takes over the most recently assigned receiver whom they may give to '
        'and whose table wish from them is higher than from the present giver, if any, even one who gives '
        "to them; the earlier giver's entry becomes None in its place, and that giver gets no new turn."
    ),
}
CHOICES = {
    'LOW_TIES': (
        'On: A tie goes to the lowest receiver number. Off: A tie goes to the highest receiver number.'
    ),
    'FUSSY_FIRST': (
        'On: Givers are first sorted by the rising count of non-zero wishes for others, otherwise keeping '
        'their order. Off: Givers are not sorted by their wishes.'
    ),
    'BACKWARDS': 'On: The basic order of givers is falling. Off: The basic order of givers is rising.',
    'FROM_ONE': 'On: All returned numbers are raised by 1. Off: Returned numbers count from 0.',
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
def generate(rng, size):
    return {"wishes": [[0 if g == r else rng.choice([0, 0, 1, 2, 2, 3]) for r in range(size)] for g in range(size)]}
