# A model wrote this function with switches, from examples/subjects.txt:117.
SUMMARY = (
    "Turns an umpire's `runs` (player, points) into games. A run is a number of points won in a row by "
    "player 'a' or 'b', and its points are played one by one. The player who has just scored normally "
    'wins the game on having at least `target` points and a sufficient lead. Unless a rule says '
    'otherwise, a point counts 1, a game starts at 0 to 0 and the serve changes with each game. Player '
    "'a' serves the first game. Returns (server, first score, second score) for each game, including an "
    'unfinished one in which a point was played.'
)
RULES = {
    'SUDDEN_DEATH': (
        'A player who scores and so has more than `target` points wins the game whatever the lead.'
    ),
    'SHUTOUT': (
        'A player who scores and so has exactly `target` - 1 points wins the game at once if that is at least '
        "2 points and the opponent's score is 0."
    ),
    'HEAD_START': (
        'A player who has lost the last 2 games starts the next one with 1 point. This point counts as score '
        'in every way, but not as a point played.'
    ),
    'CUT_RUN': 'When a game ends, the rest of the current run is cut to at most 1 point.',
    'KEEP_SERVE': 'A server who loses a game with a score of 0 serves the next game too.',
    'MOMENTUM': (
        'In a run given with more than 2 points, the last point that is played counts 2 if its player is not '
        'the server at that moment. Both are added before the win is checked. If the run is cut short, this '
        'goes for the last point that is left to play after the cut.'
    ),
}
CHOICES = {
    'TWO_CLEAR': (
        'On: A sufficient lead is at least 2 points for either player. Off: A sufficient lead is at least 2 '
        'points for the server and at least 1 point for the other player.'
    ),
    'SERVER_FIRST': (
        "On: A game's first score is the server's. Off: A game's first score is that of player 'a'."
    ),
    'LATEST_FIRST': (
        'On: The games are returned latest first. Off: The games are returned in playing order.'
    ),
    'CAP_RUN': (
        'On: Before anything else, each run is cut to at most `target` + 2 points. Off: A run is not '
        'shortened just for being long.'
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
INPUTS = (
    "`runs` is a non-empty list of pairs of 'a' or 'b' and a whole number of at least 1, in which the "
    'same player may come twice in a row, and `target` is a whole number of at least 1.'
)


def generate(rng, size):
    player, runs = rng.choice("ab"), []
    for _ in range(size):
        runs.append((player, rng.choice([1, 1, 1, 1, 1, 2, 2, 2, 3, 4, 5, 7])))
        if rng.random() < 0.9:
            player = "b" if player == "a" else "a"
    return dict(runs=runs, target=rng.choice([3, 3, 4]))


def generate_wide(rng, size):
    target = rng.choice([1, 2, 3, 4, 5, 5, 6, 7, 9, 11, 15, 21])
    player, runs = rng.choice("ab"), []
    for _ in range(size):
        near = max(1, target + rng.choice([-2, -1, -1, 0, 1, 3]))
        runs.append((player, rng.choice([1, 1, 2, 3, rng.randint(1, target), near, near, 2 * target + 1])))
        if rng.random() < 0.85:
            player = "b" if player == "a" else "a"
    return dict(runs=runs, target=target)
