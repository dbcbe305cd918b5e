# A model wrote this function with switches, from examples/subjects.txt:116.
SUMMARY = (
    'Seeds swimmers into heats and lanes. `entries` lists them as space-separated words from fastest to '
    "slowest, and they are handled in that order. A word is 'name/club', or just a name for a swimmer without "
    'a club. A swimmer normally joins the latest heat, and opens a new one if there is none or the latest '
    "already has `lanes` swimmers. Heats and lanes count from 1. A swimmer normally gets the heat's free lane "
    "nearest the middle of the pool. Each seeded swimmer is normally written as 'name:heat.lane'. Returns "
    'these words in input order, joined by single spaces.'
)
RULES = {
    'INHERIT': (
        'Before any other rule applies, a swimmer without a club takes the club of the most recent word that '
        'named one, if there is one. Every earlier word counts for this, seeded or not.'
    ),
    'SCRATCH': (
        'A swimmer is left out, and opens no heat, if one with the same name and the same club has been '
        'seeded already. Two swimmers without a club count as having the same club for this.'
    ),
    'CLUB_LIMIT': (
        'A swimmer with a club opens a new heat if the latest heat already has 2 swimmers of that club.'
    ),
    'NAMESAKE': 'A swimmer opens a new heat if the latest heat already has a swimmer of the same name.',
    'APART': (
        'A swimmer with a club passes over free lanes directly beside a swimmer of that club in the heat, '
        'unless no other lane is free.'
    ),
    'SAME_HEAT': (
        "A swimmer's heat and the '.' after it are not written when the swimmer written directly before is in "
        'the same heat.'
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
        "On: A swimmer with a club is written with '/' and the club directly after the name. Off: A swimmer's "
        'club is not written.'
    ),
    'IGNORE_CASE': (
        'On: `entries` is put in lower case before anything else. Off: `entries` keeps its case, and case '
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
INPUTS = (
    "`entries` is a non-empty text of words separated by single spaces, each a name or 'name/club' made of "
    'letters in any case and possibly repeated, and `lanes` is a whole number of at least 1.'
)


def generate(rng, size):
    pool = ["ann", "Bo", "cy", "di", "Eve", "fay", "gus", "hal", "ivy", "jo", "kit", "lu"]
    names = rng.sample(pool, min(12, size + 2))
    clubs = rng.sample(["/ely", "/ayr", "/rye"], 2)
    words = []
    for _ in range(size):
        if words and rng.random() < 0.08:
            words.append(rng.choice(words))
        else:
            words.append(rng.choice(names) + rng.choice(clubs * 2 + clubs[:1] + [""]))
    return dict(entries=" ".join(words), lanes=rng.randint(4, 6))


def generate_wide(rng, size):
    pool = (
        "Maria Tom Yusuf Noor Pavel Zoe Christopher Ingrid Kofi Mei Omar Lena Raj Sofia Hugo Amara Finn Leah Nils "
        "Priya Diego Hana Oscar Ruth Ivan Nadia Theo Wanda Emil Carla Jonas Bea"
    ).split()
    names = rng.sample(pool, min(len(pool), size + 1))
    clubs = rng.sample("leeds bath york Dolphins otters cardiff Sharks UCL portsmouth".split(), rng.randint(1, 8))
    words = []
    for name in names[:size]:
        name = rng.choice([name] * 6 + [rng.choice(names)])
        word = name + rng.choice(["/" + rng.choice(clubs)] * 5 + [""])
        if words and rng.random() < 0.1:
            word = rng.choice(words)
        words.append(rng.choice([word] * 12 + [word.lower(), word.upper()]))
    return dict(entries=" ".join(words), lanes=rng.choice([1, 2, 3, 5, 6, 7, 8, 8, 9, 10]))
