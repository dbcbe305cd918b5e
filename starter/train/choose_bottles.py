# A model wrote this function with switches, from examples/subjects.txt:111.
SUMMARY = (
    'Chooses the order in which `bottles` (wine, vintage) are drunk. They arrive one by one, normally at the '
    'end of a rack with room for `slots` bottles. Whenever an arrival makes the rack overfull, one of the '
    'bottles considered is chosen and drunk, normally the one of the lowest vintage. All bottles in the rack '
    'are considered unless a rule narrows them, and a narrowing that would leave none is skipped. When all '
    'have arrived, the rack is left as it is. Returns two lists: the bottles drunk, in order, and the bottles '
    'in the rack.'
)
RULES = {
    'VARY': (
        'Bottles of the wine that was drunk last, for whatever reason, are not considered. This narrowing '
        'comes before that of any other rule.'
    ),
    'KEEP_LAST': (
        'Only bottles whose wine is in the rack more than once, counting the arrival, are considered. This '
        'narrowing comes after any other.'
    ),
    'REFRESH': (
        'Just before a bottle is put in the rack, the bottles of its wine move to the end of the rack, '
        'keeping their order.'
    ),
    'TWIN': (
        'An arriving bottle that equals one in the rack in wine and vintage is drunk at once, even if there '
        'is room. The rack stays exactly as it was, and no choice is made.'
    ),
    'VERTICAL': (
        'After the bottle chosen from an overfull rack is drunk, one more is drunk if there is one: the '
        "frontmost bottle of the same wine whose vintage differs from the chosen one's by exactly 1."
    ),
    'PATIENCE': (
        'After each choice, take the other bottles that were still considered after all narrowing. Each '
        'distinct (wine, vintage) among them counts as 1 more year lower in all later choices, even for equal '
        'bottles that arrive later. This adds up, never resets, and affects only which bottle is chosen.'
    ),
}
CHOICES = {
    'SETTLE': (
        'On: The bottle that has just arrived is left out of the choice before any rule narrows it. Off: The '
        'bottle that has just arrived is considered like any other in the rack.'
    ),
    'FRONT_TIES': (
        'On: A tie in the choice goes to the bottle nearest the front of the rack. Off: A tie in the choice '
        'goes to the bottle nearest the end of the rack.'
    ),
    'FILL_GAP': (
        'On: After a choice and all drinking that follows it, the arrival, if still there, moves to the index '
        'that the chosen bottle had in the overfull rack. If the rack is now too short for that, the arrival '
        'stays last. Off: After a choice, the arrival, if still there, stays at the end of the rack.'
    ),
    'END_FIRST': 'On: The rack is returned from end to front. Off: The rack is returned from front to end.',
}

def choose_bottles(bottles: list[tuple[str, int]], slots: int) -> tuple[list[tuple[str, int]], list[tuple[str, int]]]:
    rack = []
    drunk = []
    if PATIENCE:
        passed = {}
    for bottle in bottles:
        if TWIN:
            if bottle in rack:
                drunk.append(bottle)
                continue
        if REFRESH:
            rack.sort(key=lambda other: other[0] == bottle[0])
        rack.append(bottle)
        if len(rack) <= slots:
            continue
        options = list(range(len(rack) - 1 if SETTLE else len(rack)))
        if VARY:
            if drunk:
                options = [i for i in options if rack[i][0] != drunk[-1][0]] or options
        if KEEP_LAST:
            options = [i for i in options if sum(wine == rack[i][0] for wine, _ in rack) > 1] or options
        years = {i: rack[i][1] for i in options}
        if PATIENCE:
            years = {i: year - passed.get(rack[i], 0) for i, year in years.items()}
        chosen = min(options, key=lambda i: (years[i], i if FRONT_TIES else -i))
        if PATIENCE:
            for other in {rack[i] for i in options if i != chosen}:
                passed[other] = passed.get(other, 0) + 1
        taken = [chosen]
        if VERTICAL:
            taken += [i for i, (wine, year) in enumerate(rack) if wine == rack[chosen][0] and abs(year - rack[chosen][1]) == 1][:1]
        drunk += [rack[i] for i in taken]
        rack = [other for i, other in enumerate(rack) if i not in taken]
        if FILL_GAP:
            if slots not in taken:
                rack.insert(chosen, rack.pop())
    return drunk, rack[::-1] if END_FIRST else rack


# The generator of its calls.
INPUTS = (
    '`bottles` is a non-empty list of pairs of a lower-case word and a four-digit year, where pairs may '
    'repeat, and `slots` is a whole number of at least 1.'
)


def generate(rng, size):
    wines = ["rioja", "soave", "port"]
    bottles = [(rng.choice(wines), rng.randint(2015, 2018)) for _ in range(size)]
    return {"bottles": bottles, "slots": rng.randint(2, 3 if size < 10 else 4)}


def generate_wide(rng, size):
    pool = "merlot chianti barolo riesling malbec chablis sancerre tokaji champagne shiraz".split()
    wines = rng.sample(pool, rng.randint(1, 6))
    first, span = rng.choice([rng.randint(1945, 2012), rng.randint(2014, 2020)]), rng.choice([2, 3, 5, 5, 20])
    last = min(2025, first + span)
    bottles = [(rng.choice(wines), rng.randint(first, last)) for _ in range(size)]
    return {"bottles": bottles, "slots": rng.randint(1, 1 + size // 2)}
