# A model wrote this function with switches, from examples/subjects.txt:120.
SUMMARY = (
    'Shares out the runs that a side still needs, target, among the balls (kind, runs) of an over, in '
    'order. A ball claims its runs, plus 1 if it is a wide, and is credited its claim, at most what is '
    'still needed. Two batters, 0 and 1, take strike, starting with 0, and swap after a hit or wide '
    'with odd runs as given. After a wicket, whatever its runs, a new batter, numbered on from 2, '
    'replaces the one who faced. Returns (batter who faced, credited runs) for each ball, and the runs '
    'still needed.'
)
RULES = {
    'FREE_HIT': 'A wicket directly after a wide is treated as a plain hit for all purposes.',
    'REPEAT_WIDE': 'A wide claims 1 more for each earlier wide in the list.',
    'SETTLE': 'A batter\'s first ball that is no wide claims at most 1.',
    'HOT': (
        'A hit with more than 2 given runs claims 1 more if the ball before it was also a hit with more '
        'than 2 given runs, by either batter; this comes before any cut.'
    ),
    'FORFEIT': (
        'After a wicket has been credited, the runs credited for the ball directly before it are needed '
        'again if the same batter faced it, though its entry stays.'
    ),
    'DOTS': (
        'After 2 hits in a row with 0 runs as given the batters swap, and the count starts again; any other '
        'ball also restarts it.'
    ),
}
CHOICES = {
    'WICKET_RUNS': 'On: A wicket claims its runs like a hit. Off: A wicket claims nothing.',
    'NEW_FACES': (
        'On: After a wicket the new batter always faces next. Off: After a wicket the other batter always '
        'faces next.'
    ),
    'EXACT': (
        'On: A claim above what is still needed is credited nothing. Off: A claim above what is still '
        'needed is credited what is needed.'
    ),
    'STOP': (
        'On: Once nothing is needed, the remaining balls are left out. Off: Once nothing is needed, the '
        'remaining balls are still played and listed.'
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
def generate(rng, size):
    balls = []
    for _ in range(size):
        kind = rng.choice(["hit"] * 6 + ["wide"] * 2 + ["wicket"] * 2)
        if balls and balls[-1][0] == "hit" and rng.random() < 0.25:
            balls.append(balls[-1])
        else:
            balls.append((kind, rng.choice([0, 0, 0, 1, 2, 3, 4, 4, 6] if kind == "hit" else [0, 0, 1, 2])))
    return dict(balls=balls, target=rng.randint(size, 2 * size + 2))
