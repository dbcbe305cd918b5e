# A model wrote this function with switches, from examples/subjects.txt:116.
SUMMARY = (
    'Seeds a list of swimmers, given as space-separated words from fastest to slowest, word by word. A '
    "word is 'name/club', or just a name for a swimmer without a club. Each swimmer joins the latest "
    'heat, or opens a new one if that already has lanes swimmers (at least 1) or there is none. Heats '
    'and lanes count from 1, and within a heat the swimmers get the lanes nearest the middle of the '
    "pool first. Each swimmer is written as name, ':', heat, '.', lane, joined by single spaces."
)
RULES = {
    'INHERIT': (
        'A swimmer without a club takes the club of the most recent word that named one, even a word that '
        'was left out, if there is one; this comes before all other rules.'
    ),
    'SCRATCH': 'A swimmer whose name and club have been seeded already is left out.',
    'CLUB_LIMIT': (
        'A swimmer with a club opens a new heat if the latest heat already has 2 swimmers of that club.'
    ),
    'NAMESAKE': (
        'A swimmer who is not left out opens a new heat if the latest heat already has a swimmer of the '
        'same name.'
    ),
    'APART': (
        'A swimmer with a club passes over free lanes directly beside a swimmer of that club in the heat, '
        'unless no other lane is free.'
    ),
    'SAME_HEAT': (
        "The heat and its '.' are left out when the swimmer written directly before is in the same heat."
    ),
}
CHOICES = {
    'LOW_FIRST': (
        'On: Of two free lanes equally near the middle the lower is given first. Off: Of two free lanes '
        'equally near the middle the higher is given first.'
    ),
    'FAST_LAST': (
        'On: At the end the heats are numbered in reverse, so that the first opened has the highest number. '
        'Off: Heats are numbered in the order opened.'
    ),
    'SHOW_CLUB': (
        "On: A swimmer with a club has '/' and the club after the name. Off: Only the name is written."
    ),
    'IGNORE_CASE': (
        'On: The text is put in lower case before anything else. Off: The text keeps its case, and case '
        'matters.'
    ),
}

def seed_swim_entries(entries: str, lanes: int) -> str:
    words = (entries.lower() if IGNORE_CASE else entries).split()
    seeded = []
    heat = 0
    taken = {}
    if INHERIT:
        latest = ""
    for word in words:
        name, _, club = word.partition("/")
        if INHERIT:
            club = latest = club or latest
        if SCRATCH:
            if any(entry[:2] == (name, club) for entry in seeded):
                continue
        opens = not heat or len(taken) >= lanes
        if CLUB_LIMIT:
            if club and list(taken.values()).count(club) >= 2:
                opens = True
        if NAMESAKE:
            if any(entry[0] == name and entry[2] == heat for entry in seeded):
                opens = True
        if opens:
            heat += 1
            taken = {}
        options = [lane for lane in range(1, lanes + 1) if lane not in taken]
        if APART:
            if club:
                options = [lane for lane in options if club not in (taken.get(lane - 1), taken.get(lane + 1))] or options
        chosen = min(options, key=lambda lane: (abs(2 * lane - lanes - 1), lane if LOW_FIRST else -lane))
        taken[chosen] = club
        seeded.append((name, club, heat, chosen))
    parts = []
    for name, club, number, lane in seeded:
        if SHOW_CLUB:
            if club:
                name += "/" + club
        place = f"{heat + 1 - number if FAST_LAST else number}.{lane}"
        if SAME_HEAT:
            if parts and seeded[len(parts) - 1][2] == number:
                place = str(lane)
        parts.append(f"{name}:{place}")
    return " ".join(parts)


# The generator of its calls.
def generate(rng, size):
    names = rng.sample(["ann", "Bo", "cy", "di", "Eve", "fay", "gus", "hal", "ivy", "jo", "kit", "lu"], min(12, size + 2))
    clubs = rng.sample(["/ely", "/ayr", "/rye"], 2)
    words = []
    for _ in range(size):
        words.append(rng.choice(words) if words and rng.random() < 0.08 else rng.choice(names) + rng.choice(clubs * 2 + clubs[:1] + [""]))
    return dict(entries=" ".join(words), lanes=rng.randint(4, 6))
