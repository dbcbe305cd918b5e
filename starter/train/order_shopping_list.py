# A model wrote this function with switches, from examples/subjects.txt:46.
SUMMARY = (
    'Orders a shopping list of (item, aisle) for a shopper who starts at aisle 0 and keeps at most '
    'memory entries (at least 1) in mind. Before each pick she reads on in the list until her mind is '
    'full or the list ends. She then picks, of the entries she considers (by default all in mind), one '
    'in the nearest aisle and walks there. Returns the entries in the order picked.'
)
RULES = {
    'NO_DOUBLE': 'An entry whose item is already in mind when it is read is dropped.',
    'GRAB': (
        'An entry read while she stands in its aisle, and not dropped, is picked at once without taking a '
        'place in mind; this is no regular pick.'
    ),
    'ONWARD': (
        'Once she has walked to another aisle, she considers only entries that are not behind her in the '
        'direction of her latest such walk, if there are any; her own aisle is not behind her, and this '
        'comes before any other preference.'
    ),
    'BUSY': (
        'Just before the pick, only those considered entries remain whose aisle occurs at least twice in '
        'mind, if there are any.'
    ),
    'NAGGING': (
        'If the earliest read entry in mind has been passed over in at least memory regular picks since it '
        'was read, it is the next regular pick, whatever else applies.'
    ),
    'CLEAR_AISLE': (
        'After a regular pick, all other entries in mind for that aisle are picked too, in reading order, '
        'before she reads on; these are no regular picks.'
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
        'On: She stands in the aisle of the first entry she reads from the outset, instead of aisle 0, '
        'without having walked. Off: She stands at aisle 0 until her first walk.'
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
def generate(rng, size):
    items = rng.sample("milk eggs rice tea jam soap oil salt ham figs nuts kale cod oats buns feta cola corn peas lime".split(), size)
    top = rng.randint(4, 6)
    entries = []
    for item in items:
        entries.append(rng.choice(entries[-3:]) if entries and rng.random() < 0.12 else (item, rng.randint(1, top)))
    return dict(entries=entries, memory=rng.choice([3, 3, 4]))
