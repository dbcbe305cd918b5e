# A model wrote this function with switches, from examples/subjects.txt:127.
SUMMARY = (
    'Edits a list of heirs (name, shares) by events (action, person, other), in order. Repeated '
    "starting names add up at their first place. 'add' lists person with 1 share if not listed. 'gift' "
    "moves shares from a listed person to other. 'die' removes a listed person and leaves all the "
    'shares to other. A recipient who is not listed is added at the end. Events that name the same '
    "person twice, or whose giver is not listed, are ignored; 'add' does not use other. Returns the "
    'list.'
)
RULES = {
    'STAY_DEAD': (
        "An event is ignored if it would add, or give shares to, someone removed by an earlier 'die'; a "
        'person who dies in such an event is still removed and counts as dead, and the estate, with '
        'anything taken back, lapses.'
    ),
    'TAX': 'An inheritance of more than 2 shares loses 1 share on the way.',
    'CLAW_BACK': (
        'When a listed person dies, their latest gift, even one of 0, is first taken back into the estate, '
        'as far as its recipient is listed and still has shares; that recipient stays listed even with 0, '
        'and the gift is then forgotten.'
    ),
    'DROP_EMPTY': 'A giver who has no shares after a gift leaves the list.',
    'SPONSOR': (
        "A person listed by 'add' also receives 1 share from the first heir with the most shares, if that "
        'heir has at least 2.'
    ),
    'SENIORITY': 'After an inheritance, its recipient moves to the front of the list.',
}
CHOICES = {
    'GIFT_HALF': (
        "On: A gift is half the giver's shares, rounded up; a gift of 0 still lists its recipient. Off: A "
        'gift is 1 share, or 0 if the giver has none; a gift of 0 still lists its recipient.'
    ),
    'ADD_FRONT': 'On: \'add\' lists a person at the front. Off: \'add\' lists a person at the end.',
    'ADD_AGAIN': (
        "On: 'add' of a listed person gives that person 1 more share. Off: 'add' of a listed person does "
        'nothing.'
    ),
    'BY_SHARES': (
        'On: The result is sorted by falling shares, in list order on ties. Off: The result is in list '
        'order.'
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
