# A model wrote this function with switches, from examples/subjects.txt:194.
SUMMARY = (
    'A keeper places `animals`, each given as a species, one by one in a ring of `enclosures` enclosures '
    'numbered from 0. She starts at 0. An enclosure is full at `capacity` animals. An enclosure suits an '
    'animal if it is not full and the animal gets on with every animal in it. Animals of one species get '
    'on, and `tolerates` lists for a species the others that it tolerates. For each animal she searches '
    'once round the ring, beginning where she stands. She normally puts it into the first suitable '
    'enclosure and then stands there. If she cannot place it, she stays where she was. Returns (species, '
    'enclosure or -1) for each animal in the order handled.'
)
RULES = {
    'RETURN': (
        "Before searching for an animal's place, the keeper moves to the enclosure where she last put that "
        'species, if there is one and it is not full.'
    ),
    'COMPANY': (
        'Empty enclosures are passed over if an occupied one suits the animal. This comes before any other '
        'preference among enclosures.'
    ),
    'NEIGHBOURS': (
        'An enclosure is passed over if one next to it holds an animal that the newcomer does not get on '
        'with, unless no enclosure would remain to pick. This comes after any other preference among '
        'enclosures.'
    ),
    'PAIR': (
        'If no enclosure suits an animal, the full ones that hold its own species and only animals that it '
        'gets on with count as suitable. Only one animal per call is placed in this way.'
    ),
    'TURN': (
        'The keeper reverses her direction each time she fails to place an animal, and each time placing one '
        'brings its enclosure to exactly `capacity` animals. She turns before she takes any further step.'
    ),
    'STRIDE': (
        'After placing an animal, the keeper takes one extra step if the animal handled directly before it, '
        'placed or not, was of the same species. The step comes after any change of direction.'
    ),
}
CHOICES = {
    'MUTUAL': (
        'On: Two species get on only if each tolerates the other. Off: Two species get on if either tolerates '
        'the other.'
    ),
    'UPWARD': (
        "On: At the start, the keeper's direction is towards higher numbers. Off: At the start, the keeper's "
        'direction is towards lower numbers.'
    ),
    'MOVE_ON': (
        'On: After placing an animal, and after any change of direction, the keeper takes one step on. Off: '
        'After placing an animal, the keeper stays at its enclosure unless a rule moves her.'
    ),
    'FROM_END': (
        'On: The list of animals is reversed before anything else. Off: The list of animals is not reversed.'
    ),
}

def walk_animals_to_enclosures(animals: list[str], tolerates: dict[str, list[str]], enclosures: int, capacity: int) -> list[tuple[str, int]]:
    pens = [[] for _ in range(enclosures)]
    position = 0
    step = 1 if UPWARD else -1
    placed = []
    if RETURN:
        homes = {}
    for animal in (animals[::-1] if FROM_END else animals):
        if RETURN:
            if animal in homes and len(pens[homes[animal]]) < capacity:
                position = homes[animal]
        liked = set(tolerates.get(animal, []))
        liking = {other for other, accepted in tolerates.items() if animal in accepted}
        friends = (liked & liking if MUTUAL else liked | liking) | {animal}
        route = [(position + step * i) % enclosures for i in range(enclosures)]
        peaceful = [pen for pen in route if friends.issuperset(pens[pen])]
        options = [pen for pen in peaceful if len(pens[pen]) < capacity]
        if PAIR:
            if not options and all(len(pen) <= capacity for pen in pens):
                options = [pen for pen in peaceful if animal in pens[pen]]
        if not options:
            placed.append((animal, -1))
            if TURN:
                step = -step
            continue
        if COMPANY:
            options = [pen for pen in options if pens[pen]] or options
        if NEIGHBOURS:
            options = [pen for pen in options if (pen - 1) % enclosures in peaceful and (pen + 1) % enclosures in peaceful] or options
        position = options[0]
        pens[position].append(animal)
        placed.append((animal, position))
        if RETURN:
            homes[animal] = position
        if TURN:
            if len(pens[position]) == capacity:
                step = -step
        if MOVE_ON:
            position += step
        if STRIDE:
            if len(placed) > 1 and placed[-2][0] == animal:
                position += step
    return placed


# The generator of its calls.
INPUTS = (
    '`animals` is a non-empty list of lower-case words, repeats allowed; `tolerates` is a dict from such '
    'words to possibly empty lists of distinct other ones, and a word of `animals` need not be a key; '
    '`enclosures` and `capacity` are whole numbers of at least 1.'
)


def generate(rng, size):
    species = rng.sample(["emu", "yak", "fox", "gnu", "owl"], rng.randint(3, 4))
    tolerates = {name: [other for other in species if other != name and rng.random() < 0.5] for name in species}
    animals = [rng.choice(species) for _ in range(size)]
    return dict(animals=animals, tolerates=tolerates, enclosures=rng.randint(4, 5), capacity=rng.choice([2, 2, 3]))


def generate_wide(rng, size):
    pool = ["zebra", "giraffe", "ostrich", "lion", "antelope", "flamingo", "goat", "llama", "rhinoceros", "meerkat"]
    species = rng.sample(pool, rng.randint(2, 8))
    share = rng.choice([0.2, 0.5, 0.8])
    keys = [name for name in species if rng.random() < 0.85]
    tolerates = {name: [other for other in species if other != name and rng.random() < share] for name in keys}
    animals = rng.choices(species + species[:1] * 3, k=size)
    enclosures = rng.choice([1, 2, 3, 3, 4, 6, 6, 7, 9, 12])
    capacity = rng.randint(1, min(8, 3 + size // enclosures))
    return dict(animals=animals, tolerates=tolerates, enclosures=enclosures, capacity=capacity)
