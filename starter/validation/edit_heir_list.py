# A model wrote this function with switches, from examples/subjects.txt:127.
SUMMARY = (
    'Edits a list of `heirs` (name, shares) by `events` (action, person, other), in order. Repeated '
    'starting names add up at their first place. Unless a rule says otherwise, the actions work as '
    "follows. 'add' lists person with 1 share if not yet listed, and does not use other. 'gift' moves "
    "some of person's shares to other. 'die' removes person, and other inherits all of person's shares. A "
    "recipient who is not listed is added at the end, even for 0 shares. A 'gift' or 'die' is ignored if "
    'person is not listed or is the same as other. Returns the list as (name, shares).'
)
RULES = {
    'STAY_DEAD': (
        "Someone removed by a 'die' never comes back, so a later 'add' of them or 'gift' to them is ignored. "
        "A later 'die' that names them as other still removes its person for good, but all shares that would "
        'be inherited are lost.'
    ),
    'TAX': 'An inheritance of more than 2 shares in all loses 1 share on the way.',
    'CLAW_BACK': (
        'When a listed person dies, their latest gift, even one of 0, is first taken back and added to the '
        "shares they leave. This goes only as far as the gift's recipient is listed and still has shares, and "
        'that recipient stays listed even with 0. The gift is then forgotten.'
    ),
    'DROP_EMPTY': 'A giver who has no shares after a gift leaves the list.',
    'SPONSOR': (
        "A person newly listed by 'add' takes 1 more share from the first listed heir with the most shares, "
        'if that heir has at least 2.'
    ),
    'SENIORITY': "Whoever inherits through a 'die', even 0 shares, moves to the front of the list.",
}
CHOICES = {
    'GIFT_HALF': (
        "On: A gift is half the giver's shares, rounded up. Off: A gift is 1 share, or 0 if the giver has "
        'none.'
    ),
    'ADD_FRONT': (
        "On: 'add' puts a new person at the front of the list. Off: 'add' puts a new person at the end of the "
        'list.'
    ),
    'ADD_AGAIN': (
        "On: 'add' of a listed person gives that person 1 more share. Off: 'add' of a listed person does "
        'nothing.'
    ),
    'BY_SHARES': (
        'On: The result is sorted by falling shares, in list order on ties. Off: The result is in list order.'
    ),
}

from typing import Literal


def edit_heir_list(heirs: list[tuple[str, int]], events: list[tuple[Literal["add", "gift", "die"], str, str]]) -> list[tuple[str, int]]:
    shares = {}
    for name, count in heirs:
        shares[name] = shares.get(name, 0) + count
    if STAY_DEAD:
        dead = set()
    if CLAW_BACK:
        gifts = {}
    for action, person, other in events:
        if action == "add":
            if STAY_DEAD:
                if person in dead:
                    continue
            if person in shares:
                if ADD_AGAIN:
                    shares[person] += 1
                continue
            shares = {person: 1, **shares} if ADD_FRONT else {**shares, person: 1}
            if SPONSOR:
                richest = max(shares, key=shares.get)
                if shares[richest] >= 2:
                    shares[richest] -= 1
                    shares[person] += 1
        elif person == other or person not in shares:
            continue
        elif action == "gift":
            if STAY_DEAD:
                if other in dead:
                    continue
            amount = (shares[person] + 1) // 2 if GIFT_HALF else min(1, shares[person])
            shares[person] -= amount
            shares[other] = shares.get(other, 0) + amount
            if CLAW_BACK:
                gifts[person] = (other, amount)
            if DROP_EMPTY:
                if shares[person] == 0:
                    del shares[person]
        else:
            estate = shares.pop(person)
            if CLAW_BACK:
                recipient, amount = gifts.pop(person, (None, 0))
                if recipient in shares:
                    amount = min(amount, shares[recipient])
                    shares[recipient] -= amount
                    estate += amount
            if STAY_DEAD:
                dead.add(person)
                if other in dead:
                    continue
            if TAX:
                if estate > 2:
                    estate -= 1
            shares[other] = shares.get(other, 0) + estate
            if SENIORITY:
                shares = {other: shares[other], **shares}
    return sorted(shares.items(), key=lambda heir: -heir[1]) if BY_SHARES else list(shares.items())


# The generator of its calls.
INPUTS = (
    '`heirs` is a possibly empty list of pairs of a capitalised name, which may repeat, and a whole '
    "number of at least 0; `events` is a non-empty list of ('add', name, ''), ('gift', name, name) and "
    "('die', name, name), whose names need not be in `heirs` and may be equal."
)


def generate(rng, size):
    names = rng.sample(["Ann", "Bo", "Cy", "Dee", "Eli", "Fay", "Gus", "Hal"], 5 + size // 7)
    heirs = [(name, rng.choice([1, 1, 2, 3, 4, 6])) for name in names[:-2]]
    events = []
    for _ in range(size):
        action = rng.choice(["add", "add", "gift", "gift", "gift", "die"])
        person, other = rng.sample(names, 2)
        if events and events[-1][0] == "gift" and rng.random() < 0.25:
            action, person = "die", events[-1][1]
        events.append((action, person, "" if action == "add" else other))
    return dict(heirs=heirs, events=events)


def generate_wide(rng, size):
    pool = "Margaret Tom Yusuf Ingrid Christopher Noor Pavel Zoe Amara Luis Hiroshi Beatrice Olga Sam".split()
    names = rng.sample(pool, rng.randint(3, 7 + size // 5))
    top = rng.choice([4, 10, 25, 100])
    listed = names[:-2] + rng.choices(names, k=rng.randint(0, 2)) if rng.random() < 0.95 else []
    heirs = [(name, rng.choice([0, 1, 2, 3] + rng.choices(range(1, top + 1), k=5))) for name in listed]
    events = []
    for _ in range(size):
        action = rng.choice(["add", "add", "gift", "gift", "gift", "die"])
        person, other = rng.sample(names, 2)
        if events and events[-1][0] == "gift" and rng.random() < 0.25:
            action, person = "die", events[-1][1]
        events.append((action, person, "" if action == "add" else other))
    return dict(heirs=heirs, events=events)
