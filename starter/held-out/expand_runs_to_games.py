# A model wrote this function with switches, from examples/subjects.txt:117.
SUMMARY = (
    "Turns an umpire's runs (player, points), each a number of points won in a row by player 'a' or "
    "'b', into games. The points are played one by one, and a game is won by the player who has just "
    'scored on having at least target points and a sufficient lead; the next game starts at 0 to 0. '
    "Player 'a' serves the first game, and the serve changes with each game. Returns (server, first "
    'score, second score) for each game, including an unfinished one in which a point was played.'
)
RULES = {
    'SUDDEN_DEATH': (
        'A player who scores and then has more than target points wins the game whatever the lead.'
    ),
    'SHUTOUT': (
        'A player who scores and then has at least 2 points and exactly 1 less than target wins at once if '
        "the opponent's score is 0."
    ),
    'HEAD_START': (
        'A player who has lost the last 2 games starts the next one with 1 point, which counts as score for '
        'all rules but is not a point played.'
    ),
    'CUT_RUN': 'When a game ends, the rest of the current run is cut to at most 1 point.',
    'KEEP_SERVE': 'A server who loses a game without any point on the board serves the next game again.',
    'MOMENTUM': (
        'The last point played of a run of more than 2 points, as given, counts 2 at once if its player is '
        "then the receiver, before the win is checked; if the run is cut at a game's end, this is the last "
        'point still played after that.'
    ),
}
CHOICES = {
    'TWO_CLEAR': (
        'On: A lead of 2 is sufficient. Off: A lead of 2 is needed by the server, but a lead of 1 is '
        'sufficient for the receiver.'
    ),
    'SERVER_FIRST': (
        "On: A game's first score is the server's. Off: A game's first score is that of player 'a'."
    ),
    'LATEST_FIRST': 'On: The games are returned latest first. Off: The games are returned in playing order.',
    'CAP_RUN': (
        'On: A run is first of all cut to target plus 2 points, and then counts as given so. Off: A run is '
        'played in full.'
    ),
}

from typing import Literal


def expand_runs_to_games(runs: list[tuple[Literal["a", "b"], int]], target: int) -> list[tuple[str, int, int]]:
    other = {"a": "b", "b": "a"}
    server = "a"
    score = {"a": 0, "b": 0}
    games = []
    begun = False
    if HEAD_START:
        previous = None
    for player, points in runs:
        if CAP_RUN:
            points = min(points, target + 2)
        left = points
        while left > 0:
            left -= 1
            score[player] += 1
            if MOMENTUM:
                if points > 2 and not left and player != server:
                    score[player] += 1
            if not begun:
                games.append(None)
                begun = True
            first = server if SERVER_FIRST else "a"
            games[-1] = (server, score[first], score[other[first]])
            own, against = score[player], score[other[player]]
            lead = 2 if TWO_CLEAR else 1 + (player == server)
            won = own >= target and own - against >= lead
            if SUDDEN_DEATH:
                won = won or own > target
            if SHUTOUT:
                won = won or (2 <= own == target - 1 and not against)
            if not won:
                continue
            server = other[server]
            if KEEP_SERVE:
                if player == server and not against:
                    server = other[server]
            score = {"a": 0, "b": 0}
            begun = False
            if HEAD_START:
                if player == previous:
                    score[other[player]] = 1
                previous = player
            if CUT_RUN:
                left = min(left, 1)
    return games[::-1] if LATEST_FIRST else games


# The generator of its calls.
def generate(rng, size):
    player, runs = rng.choice("ab"), []
    for _ in range(size):
        runs.append((player, rng.choice([1, 1, 1, 1, 1, 2, 2, 2, 3, 4, 5, 7])))
        if rng.random() < 0.9:
            player = "b" if player == "a" else "a"
    return dict(runs=runs, target=rng.choice([3, 3, 4]))
