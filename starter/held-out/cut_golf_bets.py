# A model wrote this function with switches, from examples/subjects.txt:119.
SUMMARY = (
    "Cuts a golf card of `holes` (par, strokes) into bets. A hole's score is normally its strokes minus "
    'par, less any handicap strokes used on it. The player starts with `handicap` handicap strokes, and '
    'normally uses one on each hole played over par while any are left. Scores are added to the current '
    'bet. The bet closes after a hole that brings its total far enough from 0, judged by the margin, which '
    'starts at `margin`. The next bet starts from 0. Returns the bets in the order read, each as a list '
    'with one number per hole, including an unfinished bet that has any holes.'
)
RULES = {
    'CAP': 'Before any handicap stroke is used, a hole counts as at most 2 over par.',
    'NOT_TWICE': (
        'No handicap stroke is used on a hole read directly after one on which any was used, even across '
        'the end of a bet.'
    ),
    'SECOND_STROKE': (
        'A hole that has used a handicap stroke and is still over par uses a second one, if any is left.'
    ),
    'EARN': 'A hole played under par gives the player 1 more handicap stroke.',
    'SQUARE': (
        'A bet closes whenever a hole with a score other than 0 brings its total back to 0, whatever the '
        'margin.'
    ),
    'RAISE': (
        'Each bet that closes with a total above 0 raises the margin for later bets by 1. One that closes '
        'below 0 sets the margin back to `margin`, and one that closes at 0 changes nothing.'
    ),
}
CHOICES = {
    'AT_MARGIN': (
        'On: A total is far enough from 0 when it is at least the margin away. Off: A total is far enough '
        'from 0 only when it is more than the margin away.'
    ),
    'REFILL': (
        'On: When a bet closes, the handicap strokes left are set back to `handicap`. Off: The handicap '
        'strokes left carry on from bet to bet.'
    ),
    'BACKWARDS': (
        'On: The card is read from its last hole to its first. Off: The card is read from its first hole to '
        'its last.'
    ),
    'RUNNING': 'On: Each hole is shown as its bet\'s total so far. Off: Each hole is shown as its own score.',
}

def cut_golf_bets(holes: list[tuple[int, int]], handicap: int, margin: int) -> list[list[int]]:
    bets = [[]]
    left = handicap
    total = 0
    if NOT_TWICE:
        helped = False
    if RAISE:
        extra = 0
    for par, strokes in (holes[::-1] if BACKWARDS else holes):
        score = strokes - par
        if CAP:
            score = min(score, 2)
        if EARN:
            if score < 0:
                left += 1
        use = score > 0 and left > 0
        if NOT_TWICE:
            use = helped = use and not helped
        if use:
            score -= 1
            left -= 1
            if SECOND_STROKE:
                if score > 0 and left > 0:
                    score -= 1
                    left -= 1
        total += score
        bets[-1].append(total if RUNNING else score)
        limit = margin + extra if RAISE else margin
        closes = abs(total) >= limit if AT_MARGIN else abs(total) > limit
        if SQUARE:
            if score and not total:
                closes = True
        if closes:
            if RAISE:
                if total:
                    extra = extra + 1 if total > 0 else 0
            if REFILL:
                left = handicap
            bets.append([])
            total = 0
    return [bet for bet in bets if bet]


# The generator of its calls.
INPUTS = (
    '`holes` is a non-empty list of pairs of a par from 3 to 6 and a whole number of strokes of at least 1, '
    '`handicap` is a whole number of at least 0, and `margin` is a whole number of at least 1.'
)


def generate(rng, size):
    pars = [rng.choice([3, 4, 4, 5]) for _ in range(size)]
    holes = [(par, par + rng.choice([-2, -1, -1, -1, 0, 1, 1, 1, 2, 2, 3, 4])) for par in pars]
    return dict(holes=holes, handicap=rng.randint(1, 4), margin=rng.choice([1, 2, 2, 3]))


def generate_wide(rng, size):
    form = rng.choice([[-2, -1, -1, -1, 0, 1, 1, 2, 3], [-3, -2, -1, -1, 0, 1, 2, 4], [-1, 0, 1, 2, 2, 3, 4, 5, 7]])
    pars = [rng.choice([3, 3, 4, 4, 4, 5, 5, 6]) for _ in range(size)]
    holes = [(par, max(1, par + rng.choice(form))) for par in pars]
    return dict(holes=holes, handicap=rng.randint(0, 4 + size * 2 // 3), margin=rng.randint(1, 4 + size // 4))
