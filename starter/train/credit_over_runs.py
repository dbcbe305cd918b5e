# A model wrote this function with switches, from examples/subjects.txt:120.
SUMMARY = (
    'Shares out `target`, the runs that a side still needs, among the `balls` (kind, runs) of an over, in '
    'order. A ball normally claims its runs, plus 1 if it is a wide. A claim of no more than what is '
    'still needed is credited in full, and credited runs are no longer needed. Batters 0 and 1 are in at '
    'the start, and 0 faces first. The batters swap after a hit or wide with odd runs as given. After a '
    'wicket, whatever its runs, a new batter, numbered on from 2, normally replaces the one who faced. '
    'Returns a list of (batter who faced, credited runs) for the balls played, and the runs still needed.'
)
RULES = {
    'FREE_HIT': 'A wicket directly after a wide is treated as a plain hit for all purposes.',
    'REPEAT_WIDE': 'A wide claims 1 more for each earlier wide in `balls`.',
    'SETTLE': (
        'The first ball that a batter faces, not counting wides, claims at most 1, whatever other rules '
        'add.'
    ),
    'HOT': (
        'A hit with more than 2 runs as given claims 1 more if the ball before it was a hit with more '
        'than 2 runs as given too, by either batter. This is added before any rule limits the claim.'
    ),
    'FORFEIT': (
        'If the batter who faces a wicket faced the ball directly before it too, the runs credited for '
        'that earlier ball are needed again. This happens after the wicket has been credited, and the '
        "earlier ball's entry in the result stays as it is."
    ),
    'DOTS': (
        'After 2 hits in a row with 0 runs as given, the batters swap and the count of these hits starts '
        'again. Any other ball restarts the count too.'
    ),
}
CHOICES = {
    'WICKET_RUNS': 'On: A wicket claims its runs like a hit. Off: A wicket claims nothing.',
    'NEW_FACES': (
        'On: After a wicket the new batter always faces next. Off: After a wicket the batter who was not '
        'out always faces next.'
    ),
    'EXACT': (
        'On: A claim above what is still needed is credited nothing. Off: A claim above what is still '
        'needed is credited what is needed.'
    ),
    'STOP': (
        'On: As soon as nothing is needed, even before the first ball, the remaining balls are not played '
        'or listed. Off: Once nothing is needed, the remaining balls are still played and listed.'
    ),
}

from typing import Literal


def credit_over_runs(balls: list[tuple[Literal["hit", "wide", "wicket"], int]], target: int) -> tuple[list[tuple[int, int]], int]:
    striker, partner = 0, 1
    card = []
    if SETTLE:
        settled = set()
    if HOT:
        hot = False
    if DOTS:
        dots = 0
    for kind, runs in balls:
        if STOP:
            if target == 0:
                break
        if FREE_HIT:
            if kind == "wicket" and card and balls[len(card) - 1][0] == "wide":
                kind = "hit"
        claim = runs + (kind == "wide")
        if not WICKET_RUNS:
            if kind == "wicket":
                claim = 0
        if REPEAT_WIDE:
            if kind == "wide":
                claim += sum(other == "wide" for other, _ in balls[:len(card)])
        if HOT:
            big = kind == "hit" and runs > 2
            if big and hot:
                claim += 1
            hot = big
        if SETTLE:
            if kind != "wide" and striker not in settled:
                settled.add(striker)
                claim = min(claim, 1)
        if claim > target:
            claim = 0 if EXACT else target
        target -= claim
        if FORFEIT:
            if kind == "wicket" and card and card[-1][0] == striker:
                target += card[-1][1]
        card.append((striker, claim))
        if kind == "wicket":
            newcomer = max(striker, partner) + 1
            striker, partner = (newcomer, partner) if NEW_FACES else (partner, newcomer)
        elif runs % 2:
            striker, partner = partner, striker
        if DOTS:
            dots = dots + 1 if (kind, runs) == ("hit", 0) else 0
            if dots == 2:
                striker, partner, dots = partner, striker, 0
    return card, target


# The generator of its calls.
INPUTS = (
    "`balls` is a non-empty list of pairs of 'hit', 'wide' or 'wicket' and a whole number of at least 0, "
    'and `target` is a whole number of at least 0.'
)


def generate(rng, size):
    balls = []
    for _ in range(size):
        kind = rng.choice(["hit"] * 6 + ["wide"] * 2 + ["wicket"] * 2)
        if balls and balls[-1][0] == "hit" and rng.random() < 0.25:
            balls.append(balls[-1])
        else:
            balls.append((kind, rng.choice([0, 0, 0, 1, 2, 3, 4, 4, 6] if kind == "hit" else [0, 0, 1, 2])))
    return dict(balls=balls, target=rng.randint(size, 2 * size + 2))


def generate_wide(rng, size):
    runs = {"hit": [0, 0, 0, 0, 1, 1, 2, 3, 4, 4, 5, 6, 6, 7, 8], "wide": [0, 0, 1, 2, 3, 4], "wicket": [0, 0, 1, 2, 3]}
    balls = []
    for _ in range(size):
        kind = rng.choice(["hit"] * 6 + ["wide"] * 2 + ["wicket"] * 2)
        repeat = balls and balls[-1][0] == "hit" and rng.random() < 0.2
        balls.append(balls[-1] if repeat else (kind, rng.choice(runs[kind])))
    total = sum(scored for _, scored in balls)
    target = rng.choice([rng.randint(0, total), rng.randint(total // 2, total + size), total + rng.randint(1, 150)])
    return dict(balls=balls, target=target)
