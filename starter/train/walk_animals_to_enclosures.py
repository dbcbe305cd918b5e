# A model wrote this function with switches, from examples/subjects.txt:194.
SUMMARY = (
    'A keeper walks along a ring of enclosures, numbered from 0, each holding at most capacity animals, '
    'and starts at 0. For each animal, given as a species, she steps round the ring once from her '
    'position, that one included, and puts it into the first enclosure with room where it gets on with '
    'every animal; she then stands there. Animals of one species get on, and tolerates lists for a '
    'species the others it tolerates. If no enclosure will do, she stays where she was. Returns '
    '(species, enclosure or -1) for each animal.'
)
RULES = {
    'RETURN': (
        'Before her search, she moves to the enclosure where she last put that species, if she has done so '
        'and it has room.'
    ),
    'COMPANY': (
        'Empty enclosures are passed over if a suitable occupied one exists; this comes before any '
        'preference about neighbours.'
    ),
    'NEIGHBOURS': (
        'Just before the pick, enclosures next to one that holds an animal the newcomer does not get on '
        'with are passed over, unless none would remain.'
    ),
    'PAIR': (
        'Once per call, an animal that finds no enclosure may go into a full one that holds its own species '
        'and only animals it gets on with.'
    ),
    'TURN': (
        'Each time placing an animal makes its enclosure exactly full, or she fails to place an animal, her '
        'direction is reversed, before any further step.'
    ),
    'STRIDE': (
        'After placing an animal of the same species as the animal handled directly before it, placed or '
        'not, she takes one extra step, after any turn.'
    ),
}
CHOICES = {
    'MUTUAL': (
        'On: Two species get on only if each tolerates the other. Off: Two species get on if either '
        'tolerates the other.'
    ),
    'UPWARD': (
        'On: She starts out stepping towards higher numbers. Off: She starts out stepping towards lower '
        'numbers.'
    ),
    'MOVE_ON': (
        'On: After placing an animal and any turn, she takes one step on. Off: Placing an animal does not '
        'itself make her step on.'
    ),
    'FROM_END': (
        'On: The list of animals is reversed before anything else. Off: The list of animals is not '
        'reversed.'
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
def generate(rng, size):
    species = rng.sample(["emu", "yak", "fox", "gnu", "owl"], rng.randint(3, 4))
    tolerates = {name: [other for other in species if other != name and rng.random() < 0.5] for name in species}
    return dict(animals=[rng.choice(species) for _ in range(size)], tolerates=tolerates, enclosures=rng.randint(4, 5), capacity=rng.choice([2, 2, 3]))
