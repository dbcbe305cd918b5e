# A model wrote this function with switches, from examples/subjects.txt:15.
SUMMARY = (
    "Chooses up to count throws (player, mark) for a bowling screen's replay. A mark is 'X' for a "
    "strike or '/' for a spare, both worth the given pins, digits for that number of pins ('0' is no "
    'miss), or anything else for a miss worth 0. Throws whose worth does not pass minimum are '
    'discarded, then the remaining one worth most is picked again and again. Returns (index from 0, '
    'player, mark) of the picks.'
)
RULES = {
    'STREAK': (
        "Before throws are discarded, a strike gains 2 if that player's previous throw was a strike too."
    ),
    'COMEBACK': (
        "Before throws are discarded, a throw other than a miss gains 2 if that player's previous throw was "
        'a miss.'
    ),
    'SHARE': 'When picking, a throw counts 2 less for each throw of its player picked so far.',
    'SPACING': 'Each pick discards the throws directly before and after it in the input.',
    'VARIETY': (
        'Throws with the same mark as the latest pick are passed over for the next pick if another throw '
        'remains.'
    ),
    'EVERYONE': (
        'Before the first pick, a player none of whose throws passes minimum, with any gains included, '
        'keeps his or her last throw as an ordinary candidate.'
    ),
}
CHOICES = {
    'INCLUSIVE': 'On: A worth equal to minimum passes. Off: Only a worth above minimum passes.',
    'LATE_TIES': (
        'On: Of equally good throws the later is picked. Off: Of equally good throws the earlier is picked.'
    ),
    'GAME_ORDER': 'On: The result is in input order. Off: The result is in order of picking.',
    'SPARE_LESS': 'On: A spare is worth 1 less than a strike. Off: A spare is worth as much as a strike.',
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
def generate(rng, size):
    players = rng.sample(["Ann", "Bo", "Cy", "Dee"], 3)
    pins = rng.choice([9, 10, 10])
    minimum = pins - rng.randint(2, 3)
    throws = []
    for _ in range(size):
        player = rng.choice(players + players[:2])
        marks = ["-", "3", "5", str(minimum)] if player == players[2] else ["X", "X", "X", "/", "/", "-", "-", str(pins - 1), str(minimum), "6"]
        throws.append((player, rng.choice(marks)))
    return dict(throws=throws, pins=pins, minimum=minimum, count=rng.randint(2, 3 + size // 3))
