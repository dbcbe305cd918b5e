# A model wrote this function with switches, from examples/subjects.txt:71.
SUMMARY = (
    'Scores one throw of dice, given as faces in the order they fell. Dice are grouped by face, with '
    "groups in order of first appearance. A group scores the sum of its dice's values, a die's value "
    'being its face, and a group that is a set, judged against set_size, scores double. Returns (face, '
    'number of dice, score) for each group.'
)
RULES = {
    'WILD': (
        'A 1 joins the group of the die directly before it, if there is one, however large that group is; '
        "it counts towards the group's size, but its face stays 1 for its value and for comparisons between "
        'dice.'
    ),
    'STREAK': 'A die with the same face as the die directly before it in the throw has 1 added to its value.',
    'CLIMB': (
        "A die whose face is exactly 1 above that of the die directly before it also gets that die's final "
        'value added to its own.'
    ),
    'OVERFLOW': (
        "A die whose face's latest group already has more than set_size dice starts a new group for that "
        'face.'
    ),
    'LONER': (
        "A group of one die scores 0, whatever else applies, if another group's face is exactly 1 away from "
        'its own.'
    ),
    'COMBO': (
        'Going through the groups in order of first appearance, each set scores 1 more for every die in '
        'earlier sets, after doubling.'
    ),
}
CHOICES = {
    'AT_LEAST': (
        'On: A group with at least set_size dice is a set. Off: Only a group with more than set_size dice '
        'is a set.'
    ),
    'FROM_END': 'On: The throw is reversed before anything else. Off: The throw is not reversed.',
    'BY_SCORE': (
        'On: The finished groups are sorted by falling score, keeping their order on ties. Off: The '
        'finished groups are not sorted.'
    ),
    'DROP_LOWEST': (
        'On: The first die with the lowest face is taken out of the throw, after any reversing and before '
        'all else. Off: No die is taken out.'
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
def generate(rng, size):
    faces = [1, 2, 3, 4, 5, 6] + rng.sample(range(2, 7), 2) * 4 + [1]
    return dict(dice=[rng.choice(faces) for _ in range(size)], set_size=rng.choice([2, 2, 2, 3]))
