# A model wrote this function with switches, from examples/subjects.txt:111.
SUMMARY = (
    'Chooses the order in which bottles (wine, vintage) are drunk. They arrive one by one at the end of '
    'a rack with room for slots bottles (at least 1). Whenever an arrival makes the rack overfull, one '
    'of the bottles considered is drunk: the one of the lowest vintage. When all have arrived, the rack '
    'is left as it is. Rules that narrow the bottles considered are skipped if they would leave none. '
    'Returns the bottles drunk in order, and the rack.'
)
RULES = {
    'VARY': (
        'Bottles of the wine drunk last, for whatever reason, are not considered; this is the first '
        'narrowing.'
    ),
    'KEEP_LAST': (
        'Only bottles whose wine is in the rack more than once, counting the arrival, are considered; this '
        'is the last narrowing.'
    ),
    'REFRESH': (
        'Just before a bottle arrives, the bottles of its wine move to the end of the rack, keeping their '
        'order.'
    ),
    'TWIN': (
        'An arriving bottle that equals one in the rack in wine and vintage is drunk at once, even if there '
        'is room, and nothing else happens for it.'
    ),
    'VERTICAL': (
        'After a bottle has been drunk from an overfull rack, the frontmost bottle of the same wine whose '
        'vintage differs from it by exactly 1, if any, is drunk too.'
    ),
    'PATIENCE': (
        'After each choice, every distinct (wine, vintage) among the other bottles still considered after '
        'all narrowing counts as 1 year lower in all later choices, also for equal bottles that arrive '
        'later; this never resets and affects only the choice.'
    ),
}
CHOICES = {
    'SETTLE': (
        'On: The bottle that has just arrived is left out of the choice before any narrowing. Off: The '
        'bottle that has just arrived takes part in the choice.'
    ),
    'FRONT_TIES': (
        'On: A tie goes to the bottle nearest the front of the rack. Off: A tie goes to the bottle nearest '
        'the end of the rack.'
    ),
    'FILL_GAP': (
        'On: After a choice and any further drinking, the arrival, if still there, moves to the index that '
        'the chosen bottle had in the overfull rack, or stays last if the rack is now too short. Off: The '
        'arrival stays at the end of the rack.'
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
def generate(rng, size):
    wines = ["rioja", "soave", "port"]
    bottles = [(rng.choice(wines), rng.randint(15, 18)) for _ in range(size)]
    return {"bottles": bottles, "slots": rng.randint(2, 3 if size < 10 else 4)}
