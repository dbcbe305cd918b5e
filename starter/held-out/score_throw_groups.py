# A model wrote this function with switches, from examples/subjects.txt:71.
SUMMARY = (
    'Scores one throw of `dice`, given as faces in the order they fell. Dice are normally grouped by face, '
    "and the groups are formed in order of first appearance. A die's value is normally its face, and a group "
    "normally scores the sum of its dice's values. A group with enough dice, judged by `set_size`, is a set, "
    'and its sum is doubled. Returns (face, number of dice, score) for each group.'
)
RULES = {
    'WILD': (
        'A 1 that is not the first die joins the group of the die directly before it, however large that '
        "group is. It counts towards the group's size and leaves the group's face as it is. Its own face "
        'stays 1 for its value and for comparisons between dice.'
    ),
    'STREAK': 'A die with the same face as the die directly before it in the throw has 1 added to its value.',
    'CLIMB': (
        "A die whose face is exactly 1 above that of the die directly before it has the earlier die's value "
        'added to its own. That value includes everything that any rule has added to it.'
    ),
    'OVERFLOW': (
        'A die starts a new group for its face if the latest group of that face already has more than '
        '`set_size` dice.'
    ),
    'LONER': (
        "A group of one die scores 0, whatever else applies, if another group's face is exactly 1 away from "
        'its own.'
    ),
    'COMBO': (
        'Each set scores 1 more for every die in the sets whose groups were formed before it. This is added '
        'after the doubling.'
    ),
}
CHOICES = {
    'AT_LEAST': (
        'On: A group with at least `set_size` dice is a set. Off: Only a group with more than `set_size` '
        'dice is a set.'
    ),
    'FROM_END': 'On: The throw is reversed before anything else. Off: The throw is not reversed.',
    'BY_SCORE': (
        'On: The groups are returned by falling score, in the order they were formed on ties. Off: The '
        'groups are returned in the order they were formed.'
    ),
    'DROP_LOWEST': (
        'On: The first die with the lowest face is taken out of the throw, after any reversing of the throw '
        'and before all else. Off: No die is taken out of the throw.'
    ),
}

def score_throw_groups(dice: list[int], set_size: int) -> list[tuple[int, int, int]]:
    throw = dice[::-1] if FROM_END else list(dice)
    if DROP_LOWEST:
        if throw:
            throw.remove(min(throw))
    groups = []
    latest = {}
    if WILD:
        joined = None
    if STREAK or CLIMB:
        before = None
    if CLIMB:
        carried = 0
    for face in throw:
        value = face
        if STREAK:
            if face == before:
                value += 1
        if CLIMB:
            if face - 1 == before:
                value += carried
            carried = value
        if STREAK or CLIMB:
            before = face
        if WILD:
            if face == 1 and joined is not None:
                latest[joined].append(value)
                continue
            joined = face
        if OVERFLOW:
            if len(latest.get(face, [])) > set_size:
                del latest[face]
        if face not in latest:
            latest[face] = []
            groups.append((face, latest[face]))
        latest[face].append(value)
    scored = []
    if COMBO:
        bonus = 0
    for face, values in groups:
        score = sum(values)
        if (len(values) >= set_size if AT_LEAST else len(values) > set_size):
            score *= 2
            if COMBO:
                score += bonus
                bonus += len(values)
        if LONER:
            if len(values) == 1 and any(abs(other - face) == 1 for other in latest):
                score = 0
        scored.append((face, len(values), score))
    return sorted(scored, key=lambda group: -group[2]) if BY_SCORE else scored


# The generator of its calls.
INPUTS = (
    '`dice` is a non-empty list of whole numbers of at least 1, which may repeat and may be above 6, and '
    '`set_size` is a whole number of at least 1.'
)


def generate(rng, size):
    faces = [1, 2, 3, 4, 5, 6] + rng.sample(range(2, 7), 2) * 4 + [1]
    return dict(dice=[rng.choice(faces) for _ in range(size)], set_size=rng.choice([2, 2, 2, 3]))


def generate_wide(rng, size):
    sides = rng.choice([4, 6, 8, 10, 12, 20, 20, 100])
    lucky = rng.randint(3, sides)
    dice = []
    for _ in range(size):
        dice.append(rng.choice([1, lucky, lucky, lucky, lucky - 1, lucky - 1, *rng.choices(range(1, sides + 1), k=3)]))
    return dict(dice=dice, set_size=rng.randint(1, 3 + size // 4))
