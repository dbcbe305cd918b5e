# A model wrote this function with switches, from examples/subjects.txt:17.
SUMMARY = (
    "Shares a drum machine's `voices` among `tracks` (name, pattern), step by step, with one character "
    "per step. In a pattern 'X' is an accent, 'x' is a plain hit, and anything else is a rest. At each "
    'step, the tracks with a hit of either kind normally claim a voice. Claims are served, accents before '
    "plain hits, until the step's voices are used up, and the other hits are dropped. Returns, in the "
    "given order, each track's name with its pattern as played. Each is as long as the longest pattern, "
    "with 'X' or 'x' for a hit played and '.' everywhere else."
)
RULES = {
    'DEFER': (
        'A hit that is dropped at the step where it is written claims a voice at the next step, as the '
        'kind it is written as, if its track has a rest there. It is not put off twice or past the last '
        'step.'
    ),
    'RING': 'Each accent played at one step takes away one voice at the next step, but never the last voice.',
    'FAIRNESS': (
        'Among claims of equal kind, tracks with more drops so far come first, before any other '
        'tie-break. Every claim that got no voice counts as a drop, even a repeated claim for the same '
        'hit.'
    ),
    'TIRE': 'An accent counts and is played as a plain hit if its track played an accent at the step before.',
    'SOLO_BOOST': (
        'A hit that is the only claim at its step, after other rules have added or barred claims, is '
        'played as an accent, whatever it counted as before.'
    ),
    'CHOKE': (
        'A track that played at both of the two previous steps makes no claim. Its hit there is never '
        'played, and does not count as dropped for any rule.'
    ),
}
CHOICES = {
    'LOOP': (
        'On: A pattern shorter than the longest repeats from its start, and an empty one is all rests. '
        'Off: A pattern shorter than the longest is padded with rests.'
    ),
    'TOP_TIES': (
        'On: The last tie-break between claims favours the track listed first. Off: The last tie-break '
        'between claims favours the track listed last.'
    ),
    'BUSY_FIRST': (
        'On: Among claims of equal kind, the last tie-break but one favours the track that has played '
        'more hits so far. Off: Among claims of equal kind, the last tie-break but one favours the track '
        'that has played fewer hits so far.'
    ),
    'ACCENT_DOUBLE': (
        'On: An accent uses up two voices, or the last one left, and a plain hit uses up one. Off: Every '
        'hit uses up one voice.'
    ),
}

def share_drum_voices(tracks: list[tuple[str, str]], voices: int) -> list[tuple[str, str]]:
    played = ["" for _ in tracks]
    if DEFER:
        deferred = {}
    if FAIRNESS:
        drops = [0 for _ in tracks]
    for step in range(max((len(pattern) for _, pattern in tracks), default=0)):
        written = {}
        for i, (_, pattern) in enumerate(tracks):
            position = step % max(1, len(pattern)) if LOOP else step
            if pattern[position:position + 1] in ("x", "X"):
                written[i] = pattern[position]
        claims = {**deferred, **written} if DEFER else written
        if CHOKE:
            claims = {i: hit for i, hit in claims.items() if step < 2 or "." in played[i][-2:]}
        if TIRE:
            claims = {i: "x" if played[i].endswith("X") else hit for i, hit in claims.items()}
        if SOLO_BOOST:
            if len(claims) == 1:
                claims = dict.fromkeys(claims, "X")
        order = sorted(claims) if TOP_TIES else sorted(claims, reverse=True)
        order.sort(key=lambda i: played[i].count(".") if BUSY_FIRST else -played[i].count("."))
        if FAIRNESS:
            order.sort(key=lambda i: -drops[i])
        order.sort(key=lambda i: claims[i] != "X")
        free = voices
        if RING:
            free = max(min(1, voices), voices - sum(line.endswith("X") for line in played))
        sounding = {}
        for i in order:
            if free > 0:
                sounding[i] = claims[i]
                if ACCENT_DOUBLE:
                    free -= 2 if claims[i] == "X" else 1
                else:
                    free -= 1
        if FAIRNESS:
            for i in claims:
                if i not in sounding:
                    drops[i] += 1
        if DEFER:
            deferred = {i: hit for i, hit in written.items() if i in claims and i not in sounding}
        played = [line + sounding.get(i, ".") for i, line in enumerate(played)]
    return [(name, line) for (name, _), line in zip(tracks, played)]


# The generator of its calls.
INPUTS = (
    '`tracks` is a non-empty list of (name, pattern) with distinct lower-case names, where patterns are '
    "texts of 'X', 'x', '.' and '-' that may differ in length or be empty, and `voices` is a whole number "
    'of at least 1.'
)


def generate(rng, size):
    names = rng.sample(["kick", "snare", "hat", "tom", "clap"], rng.randint(3, 4))
    tracks = []
    for i, name in enumerate(names):
        length = size if i == 0 or rng.random() < 0.6 else rng.randint(1, min(size, 4))
        tracks.append((name, "".join(rng.choice("xxxXX....") for _ in range(length))))
    rng.shuffle(tracks)
    return dict(tracks=tracks, voices=rng.choice([1, 2, 2, 2, len(names) - 1]))


def generate_wide(rng, size):
    kit = ["kick", "snare", "ride", "crash", "cowbell", "conga", "shaker", "tambourine", "rimshot", "bongo", "clave"]
    names = rng.sample(kit, rng.choice([1, 2, 3, 4, 5, 6, 7, 8, 9, 11]))
    rest = rng.choice("...-")
    tracks = []
    for i, name in enumerate(names):
        bar = "".join(rng.choice("xxxXX" + rest * 4) for _ in range(rng.choice([3, 4, 6, 8, 16])))
        length = size if i == 0 or rng.random() < 0.6 else rng.randint(0, min(size, 8))
        tracks.append((name, (bar * size)[:length]))
    rng.shuffle(tracks)
    return dict(tracks=tracks, voices=rng.randint(1 + len(names) // 5, 1 + len(names) * 3 // 5))
