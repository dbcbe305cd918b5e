# A model wrote this function with switches, from examples/subjects.txt:46.
SUMMARY = (
    'Orders a shopping list of `entries` (item, aisle) for a shopper who keeps at most `memory` entries '
    'in mind. She reads on in the list until her mind is full or the list ends, makes one regular pick, '
    'and repeats this until nothing is left. For a regular pick she considers the entries in mind, all '
    'of them unless a rule narrows them down. She normally picks one in the nearest aisle, and she walks '
    'to the aisle of her pick. Returns the entries in the order picked.'
)
RULES = {
    'NO_DOUBLE': (
        'An entry whose item is already in mind when it is read is dropped, before anything else is done '
        'with it.'
    ),
    'GRAB': (
        'An entry that is read while she stands in its aisle is picked at once, unless a rule drops it. The '
        'entry takes no place in mind, and this is not a regular pick.'
    ),
    'ONWARD': (
        'Once she has walked to another aisle, she considers only entries that are not behind her, if there '
        'are any. Behind is judged by the direction of her latest change of aisle, and her own aisle is not '
        'behind her. This comes before any other narrowing.'
    ),
    'BUSY': (
        'As the last narrowing before a regular pick, she considers only entries whose aisle occurs at least '
        'twice among all entries in mind, unless none would remain.'
    ),
    'NAGGING': (
        'If the earliest read entry in mind has been passed over in at least `memory` regular picks since it '
        'was read, it is the next regular pick, whatever else applies.'
    ),
    'CLEAR_AISLE': (
        'After a regular pick, and before she reads on, all other entries in mind for that aisle are picked '
        'too, in reading order. These are not regular picks.'
    ),
}
CHOICES = {
    'TIE_HIGH': (
        'On: Of two equally near aisles she takes the higher. Off: Of two equally near aisles she takes the '
        'lower.'
    ),
    'OLDEST': (
        'On: Of the considered entries in the chosen aisle she picks the earliest read. Off: Of the '
        'considered entries in the chosen aisle she picks the latest read.'
    ),
    'FROM_BOTTOM': 'On: She reads the list from its end. Off: She reads the list from its start.',
    'START_AT_FIRST': (
        'On: She starts in the aisle of the first entry that she reads, which does not count as a walk. Off: '
        'She starts in aisle 0.'
    ),
}

def order_shopping_list(entries: list[tuple[str, int]], memory: int) -> list[tuple[str, int]]:
    unread = entries[::-1] if FROM_BOTTOM else list(entries)
    position = 0
    if START_AT_FIRST:
        if unread:
            position = unread[0][1]
    mind = []
    picked = []
    if ONWARD:
        direction = 0
    if NAGGING:
        ages = []
    while unread or mind:
        if unread and len(mind) < memory:
            entry = unread.pop(0)
            if NO_DOUBLE:
                if any(item == entry[0] for item, _ in mind):
                    continue
            if GRAB:
                if entry[1] == position:
                    picked.append(entry)
                    continue
            mind.append(entry)
            if NAGGING:
                ages.append(0)
            continue
        aisles = [aisle for _, aisle in mind]
        options = list(range(len(mind)))
        if ONWARD:
            options = [i for i in options if (aisles[i] - position) * direction >= 0] or options
        if BUSY:
            options = [i for i in options if aisles.count(aisles[i]) >= 2] or options
        index = min(options if OLDEST else options[::-1], key=lambda i: (abs(aisles[i] - position), -aisles[i] if TIE_HIGH else aisles[i]))
        if NAGGING:
            if ages[0] >= memory:
                index = 0
            ages = [age + 1 for i, age in enumerate(ages) if i != index]
        if ONWARD:
            direction = aisles[index] - position or direction
        position = aisles[index]
        picked.append(mind.pop(index))
        if CLEAR_AISLE:
            picked += [entry for entry in mind if entry[1] == position]
            if NAGGING:
                ages = [age for age, entry in zip(ages, mind) if entry[1] != position]
            mind = [entry for entry in mind if entry[1] != position]
    return picked


# The generator of its calls.
INPUTS = (
    '`entries` is a non-empty list of pairs of a lower-case word and a whole number of at least 0, where '
    'words, numbers and whole pairs may repeat, and `memory` is a whole number of at least 1.'
)


def generate(rng, size):
    words = "milk eggs rice tea jam soap oil salt ham figs nuts kale cod oats buns feta cola corn peas lime"
    items = rng.sample(words.split(), size)
    top = rng.randint(4, 6)
    entries = []
    for item in items:
        entries.append(rng.choice(entries[-3:]) if entries and rng.random() < 0.12 else (item, rng.randint(1, top)))
    return dict(entries=entries, memory=rng.choice([3, 3, 4]))


def generate_wide(rng, size):
    words = "bread butter apples onions yoghurt pasta coffee honey lentils tomatoes cheese flour sugar shampoo pepper"
    words += " carrots juice tuna garlic lemons batteries cereal mustard bananas spinach olives tofu gum cream beans"
    items = rng.sample((words + " vinegar napkins").split(), size)
    top = rng.choice([3, 8, 12, 20, 40])
    aisles = rng.sample(range(top + 1), rng.randint(3, min(9, top + 1)))
    entries = []
    for item in items:
        aisle = rng.choice(aisles)
        if entries and rng.random() < 0.15:
            item, known = rng.choice(entries[-4:])
            aisle = rng.choice([known, known, aisle])
        entries.append((item, aisle))
    return dict(entries=entries, memory=rng.randint(1, 4 + size // 4))
