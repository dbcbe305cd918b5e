# A model wrote this function with switches, from examples/subjects.txt:15.
SUMMARY = (
    "Chooses up to `count` of the `throws` (player, mark) for a bowling screen's replay. The mark 'X' is a "
    "strike, normally worth `pins`, and '/' is a spare. A mark of digits is normally worth that number ('0' "
    'is no miss), and any other mark is a miss, worth 0. Throws whose worth does not pass `minimum` are '
    'normally discarded. The remaining throws are picked one by one, normally the one worth most first. '
    'Returns (index from 0, player, mark) for each pick.'
)
RULES = {
    'STREAK': (
        "Before throws are discarded, a strike's worth rises by 2 if its player's previous throw was a "
        'strike too.'
    ),
    'COMEBACK': (
        "Before throws are discarded, the worth of a throw other than a miss rises by 2 if its player's "
        'previous throw was a miss.'
    ),
    'SHARE': 'When picking, a throw counts 2 less for each throw of its player picked so far.',
    'SPACING': 'Each pick discards the throws directly before and after it in `throws`.',
    'VARIETY': (
        'Throws with the same mark as the latest pick are passed over for the next pick if a throw with '
        'another mark remains.'
    ),
    'EVERYONE': (
        "If none of a player's throws passes `minimum`, with any gains in worth included, that player's last "
        'throw is kept and can be picked like any other.'
    ),
}
CHOICES = {
    'INCLUSIVE': (
        'On: A worth equal to `minimum` or above it passes. Off: Only a worth above `minimum` passes.'
    ),
    'LATE_TIES': (
        'On: Of equally good throws the later is picked. Off: Of equally good throws the earlier is picked.'
    ),
    'GAME_ORDER': (
        'On: The picks are returned in the order of `throws`. Off: The picks are returned in order of '
        'picking.'
    ),
    'SPARE_LESS': (
        'On: A spare is worth `pins` minus 1, before any rule adds to it. Off: A spare is worth `pins`, '
        'before any rule adds to it.'
    ),
}

def pick_replay_throws(throws: list[tuple[str, str]], pins: int, minimum: int, count: int) -> list[tuple[int, str, str]]:
    worth = [int(mark) if mark.isdecimal() else {"X": pins, "/": pins - 1 if SPARE_LESS else pins}.get(mark, 0) for _, mark in throws]
    if STREAK:
        last_mark = {}
        for i, (player, mark) in enumerate(throws):
            if mark == last_mark.get(player) == "X":
                worth[i] += 2
            last_mark[player] = mark
    if COMEBACK:
        missed = {}
        for i, (player, mark) in enumerate(throws):
            miss = not mark.isdecimal() and mark not in ("X", "/")
            if missed.get(player) and not miss:
                worth[i] += 2
            missed[player] = miss
    pool = [i for i, value in enumerate(worth) if (value >= minimum if INCLUSIVE else value > minimum)]
    if EVERYONE:
        for i in reversed(range(len(throws))):
            if all(throws[j][0] != throws[i][0] for j in pool):
                pool.append(i)
    picked = []
    while pool and len(picked) < count:
        scores = {i: worth[i] for i in pool}
        if SHARE:
            for i in pool:
                scores[i] -= 2 * sum(throws[j][0] == throws[i][0] for j in picked)
        if VARIETY:
            if picked:
                scores = {i: score for i, score in scores.items() if throws[i][1] != throws[picked[-1]][1]} or scores
        best = max(scores, key=lambda i: (scores[i], i if LATE_TIES else -i))
        picked.append(best)
        pool.remove(best)
        if SPACING:
            pool = [i for i in pool if abs(i - best) > 1]
    if GAME_ORDER:
        picked.sort()
    return [(i, *throws[i]) for i in picked]


# The generator of its calls.
INPUTS = (
    "`throws` is a non-empty list of pairs of a capitalized name and a mark, which is 'X', '/', '-', 'F' or "
    'the digits of a number from 0 to `pins` minus 1; `pins` is a whole number of at least 3, `minimum` one '
    'of at least 0 and `count` one of at least 1.'
)


def generate(rng, size):
    players = rng.sample(["Ann", "Bo", "Cy", "Dee"], 3)
    pins = rng.choice([9, 10, 10])
    minimum = pins - rng.randint(2, 3)
    throws = []
    for _ in range(size):
        player = rng.choice(players + players[:2])
        marks = ["X", "X", "X", "/", "/", "-", "-", str(pins - 1), str(minimum), "6"]
        if player == players[2]:
            marks = ["-", "3", "5", str(minimum)]
        throws.append((player, rng.choice(marks)))
    return dict(throws=throws, pins=pins, minimum=minimum, count=rng.randint(2, 3 + size // 3))


def generate_wide(rng, size):
    names = ["Maria", "Tom", "Yusuf", "Li", "Christopher", "Eve", "Noor", "Pavel", "Zoe"]
    players = rng.sample(names, rng.randint(1, 6))
    pins = rng.choice([3, 5, 6, 9, 10, 12, 15, 21, 28])
    minimum = max(0, rng.choice([0, pins // 2, pins - 4, pins - 3, pins - 2, pins - 1, pins, pins + 1]))
    throws = []
    for _ in range(size):
        player = rng.choice(players + players[:2])
        marks = ["-", rng.choice("-F0"), str(rng.randrange(pins)), str(min(minimum, pins - 1))]
        if player not in players[2::2]:
            marks += ["X", "X", "X", "/", "/", str(pins - rng.randint(1, 3))]
        throws.append((player, rng.choice(marks)))
    return dict(throws=throws, pins=pins, minimum=minimum, count=rng.randint(1, 3 + size * 2 // 3))
