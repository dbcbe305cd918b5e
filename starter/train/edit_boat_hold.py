# A model wrote this function with switches, from examples/subjects.txt:193.
SUMMARY = (
    "Edits a boat's hold, a list of crates (species, weight) that starts empty, by `instructions` "
    "(action, species, weight). An instruction without a positive weight does nothing. A species' room is "
    'normally its entry in `quotas`, 0 if it has none, less its weight in the hold and its landed weight. '
    "'catch' normally appends a crate if the room covers its weight, and is turned away if not. 'land' "
    'takes the species out of the hold crate by crate, normally up to the given weight, removes emptied '
    "crates, and counts what it took as landed. 'dump' does the same, but normally counts nothing as "
    'landed. Returns the hold and the total weight of catch that was turned away.'
)
RULES = {
    'PART_CATCH': (
        'A catch that the room does not cover is cut to the largest positive weight that it covers, if '
        'there is one, and only the rest is turned away.'
    ),
    'TOP_UP': 'A crate to be appended is added to the last crate instead if that has the same species.',
    'DUMP_COUNTS': 'Half the total weight that a dump actually takes out, rounded down, counts as landed.',
    'TOLERANCE': (
        'A species has 2 extra room until a catch of it is stored with a weight that the room would not '
        'have covered without the extra. After that catch it never has the extra again.'
    ),
    'NO_SCRAPS': (
        'A crate that a landing or dump takes from and would leave with a weight of exactly 1 is taken '
        'out whole. The extra 1 counts as landed or dumped too.'
    ),
    'MOVE_ON': (
        'After a catch of positive weight is turned away entirely, the very next instruction is ignored '
        'if it is a catch of the same species. The ignored catch does not count as turned away, and '
        'causes no further ignoring.'
    ),
}
CHOICES = {
    'EXACT': (
        "On: A species' room covers weights up to and including the room itself. Off: A species' room "
        'covers only weights below it.'
    ),
    'LAND_OLDEST': (
        'On: A landing takes crates from the front of the hold. Off: A landing takes crates from the end '
        'of the hold.'
    ),
    'DUMP_OLDEST': (
        'On: A dump takes crates from the front of the hold. Off: A dump takes crates from the end of the '
        'hold.'
    ),
    'BY_SPECIES': (
        'On: The hold is returned sorted by species, with the crates of one species in their order. Off: '
        'The hold is returned in its own order, from front to end.'
    ),
}

from typing import Literal


def edit_boat_hold(instructions: list[tuple[Literal["catch", "land", "dump"], str, int]], quotas: dict[str, int]) -> tuple[list[tuple[str, int]], int]:
    hold = []
    landed = {}
    refused = 0
    if TOLERANCE:
        exceeded = set()
    if MOVE_ON:
        barred = None
    for index, (action, species, weight) in enumerate(instructions):
        if weight <= 0:
            continue
        if action == "catch":
            if MOVE_ON:
                if barred == (index, species):
                    continue
            room = quotas.get(species, 0) - landed.get(species, 0) - sum(held for name, held in hold if name == species)
            if not EXACT:
                room -= 1
            if TOLERANCE:
                ordinary = room
                if species not in exceeded:
                    room += 2
            if PART_CATCH:
                stored = max(0, min(weight, room))
            else:
                stored = weight if weight <= room else 0
            refused += weight - stored
            if MOVE_ON:
                if not stored:
                    barred = (index + 1, species)
            if stored:
                if TOLERANCE:
                    if stored > ordinary:
                        exceeded.add(species)
                if TOP_UP:
                    if hold and hold[-1][0] == species:
                        stored += hold.pop()[1]
                hold.append([species, stored])
            continue
        if action == "land":
            crates = hold if LAND_OLDEST else hold[::-1]
        else:
            crates = hold if DUMP_OLDEST else hold[::-1]
        taken = 0
        for crate in crates:
            if crate[0] == species and taken < weight:
                part = min(crate[1], weight - taken)
                if NO_SCRAPS:
                    if crate[1] - part == 1:
                        part += 1
                crate[1] -= part
                taken += part
        hold = [crate for crate in hold if crate[1]]
        if action == "land":
            landed[species] = landed.get(species, 0) + taken
        elif DUMP_COUNTS:
            landed[species] = landed.get(species, 0) + taken // 2
    if BY_SPECIES:
        hold.sort(key=lambda crate: crate[0])
    return [tuple(crate) for crate in hold], refused


# The generator of its calls.
INPUTS = (
    "`instructions` is a non-empty list of ('catch', 'land' or 'dump', species, weight), and `quotas` is "
    'a possibly empty dict from species to weights, which may lack a species; species are lower-case '
    'words, and weights are whole numbers of at least 0.'
)


def generate(rng, size):
    species = rng.sample(["cod", "hake", "sole", "ling", "bass"], 2)
    quotas = {name: rng.randint(4, 7 + size // 2) for name in species}
    instructions = []
    for i in range(size):
        action = "catch" if i < 3 else rng.choice(["catch", "catch", "catch", "land", "dump"])
        name = rng.choice(species) if rng.random() < 0.95 else "eel"
        instructions.append((action, name, rng.choice([2, 3, 3, 4, 6]) if action == "catch" else rng.randint(1, 4)))
    return dict(instructions=instructions, quotas=quotas)


def generate_wide(rng, size):
    fish = ["haddock", "mackerel", "plaice", "herring", "tuna", "pollock", "monkfish", "turbot", "whiting", "cod"]
    species = rng.sample(fish, rng.randint(1, min(6, 2 + size // 4)))
    scale = rng.choice([1, 1, 2, 5, 10, 50])
    quotas = {name: rng.randint(0, 9 + size // len(species)) * scale for name in species if rng.random() < 0.92}
    instructions = []
    for i in range(size):
        action = "catch" if i < size // 5 else rng.choice(["catch", "catch", "catch", "land", "dump"])
        name = instructions[-1][1] if instructions and rng.random() < 0.3 else rng.choice(species)
        weight = rng.randint(1, 7) * scale + rng.choice([-1, 0, 0, 0, 1])
        instructions.append((action, name, 0 if rng.random() < 0.03 else weight))
    return dict(instructions=instructions, quotas=quotas)
