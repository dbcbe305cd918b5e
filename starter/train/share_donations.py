# A model wrote this function with switches, from examples/subjects.txt:56.
SUMMARY = (
    'Shares `donations` (donor, amount) one by one among `projects` (name, goal) that stand in a ring. A '
    "project needs its goal less what it has received. A pointer starts at the ring's first project. For "
    'each donation the pointer moves round the ring to the first project that still needs money, or stays '
    'if its own project does. That project normally receives as much of the amount as it needs, and the '
    'rest is not paid out. If there is no money to place or no project needs any, no payment is made and '
    'the pointer normally stays. Returns the payments (donor, project, amount) in the order made, and the '
    'total money not paid out.'
)
RULES = {
    'MATCH': 'A donor\'s first donation to be handled is raised by 1 when its turn comes, after any sorting.',
    'POOL': (
        'All money not paid out so far is added to the next donation handled, and is paid under that '
        "donation's donor."
    ),
    'LOYAL': (
        'Before a donation is placed, the pointer jumps to the project that its donor last paid, if that '
        'project still needs money. The pointer jumps even if there is no money to place.'
    ),
    'SPILL': (
        'What is left of a donation after its first payment, and after any move of the pointer that follows '
        'a payment, is placed once more in the usual way. This second payment may go to the same project.'
    ),
    'HALF': 'A single payment is at most half the project\'s goal, rounded up.',
    'CLOSE': (
        'A project that needs exactly 1 after a payment to it counts as fully funded and needs nothing '
        'more.'
    ),
}
CHOICES = {
    'ROTATE': (
        'On: After each payment the pointer moves one project further round the ring. Off: After a payment '
        'the pointer stays at the project that was paid.'
    ),
    'FORWARD': (
        'On: The pointer moves forward through the ring. Off: The pointer moves backward through the ring.'
    ),
    'SMALL_GOALS': (
        'On: The ring is ordered by rising goal, in input order on ties. Off: The ring is in the order of '
        '`projects`.'
    ),
    'LARGE_FIRST': (
        'On: Donations are handled from largest to smallest, in input order on ties. Off: Donations are '
        'handled in input order.'
    ),
}

def share_donations(donations: list[tuple[str, int]], projects: list[tuple[str, int]]) -> tuple[list[tuple[str, str, int]], int]:
    if SMALL_GOALS:
        projects = sorted(projects, key=lambda project: project[1])
    needs = [goal for _, goal in projects]
    step = 1 if FORWARD else -1
    position = unpaid = 0
    payments = []
    if MATCH:
        seen = set()
    if LOYAL:
        favourite = {}
    for donor, amount in (sorted(donations, key=lambda donation: -donation[1]) if LARGE_FIRST else donations):
        if MATCH:
            if donor not in seen:
                amount += 1
            seen.add(donor)
        if POOL:
            amount, unpaid = amount + unpaid, 0
        if LOYAL:
            if donor in favourite and needs[favourite[donor]] > 0:
                position = favourite[donor]
        for _ in range(2 if SPILL else 1):
            if amount <= 0 or not any(needs):
                break
            while not needs[position]:
                position = (position + step) % len(needs)
            paid = min(amount, needs[position])
            if HALF:
                paid = min(paid, (projects[position][1] + 1) // 2)
            needs[position] -= paid
            amount -= paid
            payments.append((donor, projects[position][0], paid))
            if CLOSE:
                if needs[position] == 1:
                    needs[position] = 0
            if LOYAL:
                favourite[donor] = position
            if ROTATE:
                position = (position + step) % len(needs)
        unpaid += amount
    return payments, unpaid


# The generator of its calls.
INPUTS = (
    '`donations` is a non-empty list of pairs of a lower-case name, which may repeat, and a whole number of '
    'at least 0, and `projects` is a non-empty list of pairs of a unique lower-case word and a whole number '
    'of at least 1.'
)


def generate(rng, size):
    donors = ["ann", "bo", "cy", "di"][:2 + size // 7]
    names = rng.sample(["well", "roof", "books", "meals", "van"], rng.randint(3, 4))
    projects = [(name, rng.randint(2, 6 + size)) for name in names]
    donations = [(rng.choice(donors), rng.choice([1, 1, 2, 2, 3, 4, 7])) for _ in range(size)]
    return dict(donations=donations, projects=projects)


def generate_wide(rng, size):
    donors = ["maria", "tom", "yusuf", "li", "christopher", "noor", "pavel", "zoe", "ingrid"]
    donors = rng.sample(donors, rng.randint(2, 3 + size // 6))
    names = ["library", "playground", "clinic", "garden", "bridge", "school", "shelter", "boat", "kitchen", "choir"]
    names = rng.sample(names, rng.randint(1, 8))
    unit = rng.choice([1, 1, 2, 5, 10, 25, 100])
    amounts = [unit * rng.randint(1, 9) for _ in range(4)]
    donations = [(rng.choice(donors), rng.choice(amounts) if rng.random() < 0.94 else 0) for _ in range(size)]
    top = 4 + 12 * size // len(names)
    goals = [unit * rng.randint(1, top) + rng.choice([0, 0, 1]) for _ in names]
    goals += [rng.choice(amounts) + 1, rng.randint(1, 2) * unit]
    return dict(donations=donations, projects=[(name, rng.choice(goals)) for name in names])
