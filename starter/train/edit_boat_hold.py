# A model wrote this function with switches, from examples/subjects.txt:193.
SUMMARY = (
    "Edits a boat's hold, a list of crates (species, weight), by instructions (action, species, "
    "weight). A species' room is its quota, 0 if unknown, less its weight in the hold and its landed "
    "weight. 'catch' appends a crate if its weight is positive and the room covers it. 'land' takes up "
    'to that weight of the species out of the hold, crate by crate, removing emptied crates, and counts '
    "it as landed. 'dump' does the same without counting it as landed. Returns the hold and the total "
    'weight of catch that was turned away.'
)
RULES = {
    'PART_CATCH': (
        'A catch that the room does not cover is cut to the most that it covers, and only the rest is '
        'turned away.'
    ),
    'TOP_UP': 'A crate to be appended is added to the last crate instead if that has the same species.',
    'DUMP_COUNTS': 'Half the total weight that a dump actually takes out, rounded down, counts as landed.',
    'TOLERANCE': (
        'A species has 2 more room until a catch of it has been stored beyond its ordinary room, after '
        'which it never has this again.'
    ),
    'NO_SCRAPS': (
        'A crate that a landing or dump takes from and would leave with a weight of exactly 1 is taken out '
        'whole, and the extra 1 counts as landed or dumped too.'
    ),
    'MOVE_ON': (
        'After a catch of positive weight is turned away entirely, the very next instruction is ignored if '
        'it is a catch of the same species; its weight does not count as turned away, and it causes no '
        'further ignoring.'
    ),
}
CHOICES = {
    'EXACT': 'On: Room covers a weight equal to it. Off: Room counts as 1 lower for all purposes.',
    'LAND_OLDEST': 'On: A landing takes crates from the front. Off: A landing takes crates from the end.',
    'DUMP_OLDEST': 'On: A dump takes crates from the front. Off: A dump takes crates from the end.',
    'BY_SPECIES': (
        'On: The hold is returned sorted by species, otherwise keeping its order. Off: The hold is returned '
        'in its order.'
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
def generate(rng, size):
    species = rng.sample(["cod", "hake", "sole", "ling", "bass"], 2)
    quotas = {name: rng.randint(4, 7 + size // 2) for name in species}
    instructions = []
    for i in range(size):
        action = "catch" if i < 3 else rng.choice(["catch", "catch", "catch", "land", "dump"])
        name = rng.choice(species) if rng.random() < 0.95 else "eel"
        instructions.append((action, name, rng.choice([2, 3, 3, 4, 6]) if action == "catch" else rng.randint(1, 4)))
    return dict(instructions=instructions, quotas=quotas)
