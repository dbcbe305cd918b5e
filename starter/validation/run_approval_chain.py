# A model wrote this function with switches, from examples/subjects.txt:128.
SUMMARY = (
    'Keeps a `chain` of approvers (name, limit), from junior to senior, through `instructions` (action, '
    'name, amount). A name that is repeated in the starting chain has its first place and its last limit. '
    "'set' adds an unlisted name to the chain with the amount as its limit, and updates the limit of a "
    "listed name. 'leave' removes the name if it is listed. 'claim' is an expense of that name, the "
    'claimant, who need not be listed. It is normally approved by the first other person in the chain '
    "whose limit covers the amount. Returns the list of each claim's approver, with an empty text where "
    'there is none, and the final chain.'
)
RULES = {
    'ONLY_ABOVE': (
        'The claim of a claimant who is in the chain can only be approved by someone later in the chain.'
    ),
    'SPEND': (
        "Every approval, whichever rule gives it, lowers the approver's limit by half the amount, rounded "
        'down.'
    ),
    'HAND_OVER': (
        "When someone leaves, the next person in the chain, if any, takes the leaver's limit if it is "
        'higher than their own.'
    ),
    'FOUR_EYES': (
        'The person who most recently approved a claim of the same claimant, under whichever rule, is '
        'passed over if another person who may approve the claim has a limit that covers it.'
    ),
    'ESCALATE': (
        'A claim that nobody can approve goes to the last person in the chain, unless that is the claimant, '
        "if its amount is at most twice that person's limit."
    ),
    'ROTATE': (
        'After every approval, whichever rule gives it, the approver changes places with the next person '
        'in the chain, if any. Both keep their own limits.'
    ),
}
CHOICES = {
    'AT_LIMIT': 'On: A limit covers an amount equal to it. Off: A limit covers only amounts below it.',
    'NEW_JUNIOR': (
        "On: 'set' adds an unlisted name at the front of the chain. Off: 'set' adds an unlisted name at "
        'the end of the chain.'
    ),
    'SET_ADDS': (
        "On: For a listed name, 'set' keeps the higher of the old limit and the amount. Off: For a listed "
        "name, 'set' replaces the limit by the amount."
    ),
    'SORT_START': (
        'On: Once repeated names are merged, the starting chain is sorted by rising limit, keeping its '
        'order on ties. Off: The starting chain keeps its order.'
    ),
}

from typing import Literal


def run_approval_chain(chain: list[tuple[str, int]], instructions: list[tuple[Literal["set", "leave", "claim"], str, int]]) -> tuple[list[str], list[tuple[str, int]]]:
    limits = dict(chain)
    order = sorted(limits, key=limits.get) if SORT_START else list(limits)
    approvals = []
    if FOUR_EYES:
        latest = {}
    for action, name, amount in instructions:
        if action == "set":
            if name in order:
                limits[name] = max(limits[name], amount) if SET_ADDS else amount
            else:
                limits[name] = amount
                order.insert(0 if NEW_JUNIOR else len(order), name)
        elif action == "leave":
            if name in order:
                if HAND_OVER:
                    if name != order[-1]:
                        successor = order[order.index(name) + 1]
                        limits[successor] = max(limits[successor], limits[name])
                order.remove(name)
        else:
            options = [other for other in order if other != name and (limits[other] >= amount if AT_LIMIT else limits[other] > amount)]
            if ONLY_ABOVE:
                if name in order:
                    options = [other for other in options if order.index(other) > order.index(name)]
            if FOUR_EYES:
                options = [other for other in options if other != latest.get(name)] or options
            if ESCALATE:
                options = options or [other for other in order[-1:] if other != name and amount <= 2 * limits[other]]
            approvals.append(options[0] if options else "")
            if SPEND:
                if options:
                    limits[options[0]] -= amount // 2
            if FOUR_EYES:
                if options:
                    latest[name] = options[0]
            if ROTATE:
                if options:
                    place = order.index(options[0])
                    order.insert(place + 1, order.pop(place))
    return approvals, [(name, limits[name]) for name in order]


# The generator of its calls.
INPUTS = (
    '`chain` is a possibly empty list of (name, limit), in which names may repeat, and `instructions` is '
    "a non-empty list of ('set', 'leave' or 'claim', name, amount); names are capitalised words, limits "
    "and amounts are whole numbers of at least 0, and the amount of a 'leave' is 0."
)


def generate(rng, size):
    names = rng.sample(["Ann", "Bo", "Cy", "Dee", "Eli", "Fay"], 5)
    chain = [(name, rng.choice([4, 6, 8, 10, 12])) for name in names[:rng.randint(3, 4)]]
    claimants = rng.sample(names, 2)
    instructions = []
    for _ in range(size):
        action = rng.choice(["claim", "claim", "claim", "claim", "set", "set", "leave"])
        amount = 0 if action == "leave" else rng.choice([2, 4, 4, 6, 8, 10, 14])
        instructions.append((action, rng.choice(claimants if action == "claim" else names), amount))
    return dict(chain=chain, instructions=instructions)


def generate_wide(rng, size):
    staff = ["Maria", "Tom", "Yusuf", "Li", "Christopher", "Eve", "Noor", "Pavel", "Zoe", "Ingrid", "Omar"]
    names = rng.sample(staff, rng.randint(3, 10))
    scale = rng.choice([1, 1, 5, 25, 100, 500])
    chain = [(name, rng.randint(0, 14) * scale) for name in names[:len(names) - rng.randint(0, 3)]]
    if chain and rng.random() < 0.25:
        chain.append((rng.choice(chain)[0], rng.randint(1, 14) * scale))
    claimants = rng.sample(names, rng.randint(1, 3))
    instructions = []
    for _ in range(size):
        action = rng.choice(["claim", "claim", "claim", "claim", "set", "set", "leave"])
        amount = 0 if action == "leave" else rng.randint(0, 17) * scale + rng.choice([0, 0, 0, rng.randrange(scale)])
        instructions.append((action, rng.choice(claimants if action == "claim" else names), amount))
    return dict(chain=chain, instructions=instructions)
