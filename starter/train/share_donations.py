# A model wrote this function with switches, from examples/subjects.txt:56.
SUMMARY = (
    'Shares donations (donor, amount) one by one among projects (name, goal) that stand in a ring. A '
    "pointer starts at the ring's first project; for each donation it moves on to the first project "
    'from its position, that one included, that still needs money, and that project receives as much as '
    'it needs of the amount. If there is no money to place or no project needs any, no payment is made '
    'and the pointer does not move on. Returns the payments (donor, project, amount) in order, and the '
    'money not paid out.'
)
RULES = {
    'MATCH': 'A donor\'s first donation to be handled is raised by 1 when its turn comes, after any sorting.',
    'POOL': 'Money not paid out so far is added to the next donation and paid under that donor\'s name.',
    'LOYAL': (
        'Before a donation is placed, the pointer jumps to the project that this donor last paid, if that '
        'still needs money; it jumps even if there is no money to place.'
    ),
    'SPILL': (
        'What is left of a donation after its first payment and any move of the pointer is offered once '
        'more, to the first project from the pointer that still needs money, which may be the same project.'
    ),
    'HALF': 'A single payment is at most half the project\'s goal, rounded up.',
    'CLOSE': 'A project that needs exactly 1 after a payment counts as fully funded.',
}
CHOICES = {
    'ROTATE': (
        'On: After a payment the pointer moves one project on. Off: After a payment the pointer stays at '
        'that project.'
    ),
    'FORWARD': (
        'On: The pointer moves forward through the ring. Off: The pointer moves backward through the ring.'
    ),
    'SMALL_GOALS': (
        'On: The ring is ordered by rising goal, in input order on ties. Off: The ring is in input order.'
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
def generate(rng, size):
    donors = ["ann", "bo", "cy", "di"][:2 + size // 7]
    projects = [(name, rng.randint(2, 6 + size)) for name in rng.sample(["well", "roof", "books", "meals", "van"], rng.randint(3, 4))]
    donations = [(rng.choice(donors), rng.choice([1, 1, 2, 2, 3, 4, 7])) for _ in range(size)]
    return dict(donations=donations, projects=projects)
