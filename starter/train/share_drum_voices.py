# A model wrote this function with switches, from examples/subjects.txt:17.
SUMMARY = (
    "Shares a drum machine's voices among tracks (name, pattern), step by step. In a pattern 'X' is an "
    "accented hit, 'x' a plain hit, and anything else a rest. At each step at most voices hits are "
    "played, accents before plain hits, and the others are dropped. Returns each track's name with its "
    "pattern as played, as long as the longest pattern, with '.' for rests and dropped hits."
)
RULES = {
    'DEFER': (
        'A hit dropped at the step where it is written claims the next step too, with its written kind, if '
        'its track has a rest there; it is not deferred twice or past the last step.'
    ),
    'RING': 'Each accent played at one step takes away one voice at the next step, but never the last voice.',
    'FAIRNESS': (
        'Among hits of equal kind, tracks with more drops so far come first, before any other tie-break; a '
        'deferred hit that is dropped again counts again.'
    ),
    'TIRE': 'An accent counts and is played as a plain hit if its track played an accent at the step before.',
    'SOLO_BOOST': (
        'A hit that is the only claim at its step, counting deferred hits but not tracks barred from '
        'claiming, is played as an accent, whatever it counted as before.'
    ),
    'CHOKE': (
        'A track that played at both of the two previous steps makes no claim; its hit does not count as a '
        'drop and is not deferred.'
    ),
}
CHOICES = {
    'LOOP': (
        'On: A shorter pattern repeats from its start, an empty one being all rests. Off: A shorter pattern '
        'is padded with rests.'
    ),
    'TOP_TIES': (
        'On: The last tie-break favours the track listed first. Off: The last tie-break favours the track '
        'listed last.'
    ),
    'BUSY_FIRST': (
        'On: Just before list position, ties favour the track that has played more hits so far. Off: Just '
        'before list position, ties favour the track that has played fewer hits so far.'
    ),
    'ACCENT_DOUBLE': (
        'On: An accent uses up two voices, or the last one left. Off: Every hit uses up one voice.'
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
def generate(rng, size):
    names = rng.sample(["kick", "snare", "hat", "tom", "clap"], rng.randint(3, 4))
    tracks = []
    for i, name in enumerate(names):
        length = size if i == 0 or rng.random() < 0.6 else rng.randint(1, min(size, 4))
        tracks.append((name, "".join(rng.choice("xxxXX....") for _ in range(length))))
    rng.shuffle(tracks)
    return dict(tracks=tracks, voices=rng.choice([1, 2, 2, 2, len(names) - 1]))
