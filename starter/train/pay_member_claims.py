# A model wrote this function with switches, from examples/subjects.txt:53.
SUMMARY = (
    'Pays insurance `claims` (member, kind, amount) one by one. Normally a claim first goes towards what is '
    "still open of its member's deductible, which starts at `deductible`. The rest is paid as far as the "
    "member's cap allows, less what has already been paid against it. The cap starts at `cap`. Returns a "
    'dict that gives each member, in order of first handling, a list with one figure for the payment of '
    'each of their claims, in the order handled.'
)
RULES = {
    'DUPLICATE': (
        'A claim identical to one handled earlier is paid 0, and all other rules treat it as if it were not '
        'there.'
    ),
    'FAMILY': (
        'Once any 2 deductibles are used up, even two of one member, no claim puts any of its own amount '
        'towards a deductible. A deductible that another rule fills just before the claim counts as used '
        'up.'
    ),
    'FOLLOW_UP': (
        "A claim of the same kind as its member's previously handled claim puts none of its own amount "
        'towards the deductible.'
    ),
    'COPAY': (
        'After the deductible and before the cap, a claim is lessened by 1 for each earlier payment above 0 '
        'to its member, but not below 0.'
    ),
    'CARRY': (
        'The part of a claim that the cap cuts off goes towards the open deductible of the next claim '
        "handled, whoever makes it. This happens before that next claim's own amount is used, and any rest "
        'is lost.'
    ),
    'GOODWILL': 'Each claim that is paid 0 raises its member\'s cap by 1 for all later claims.',
}
CHOICES = {
    'DEDUCT_PER_KIND': (
        'On: A member has a separate deductible for each kind. Off: A member has one deductible for all '
        'kinds.'
    ),
    'CAP_PER_KIND': (
        "On: Only payments of the claim's kind count against the member's cap. Off: All of a member's "
        'payments count against the cap.'
    ),
    'BIG_FIRST': (
        'On: Claims are handled by falling amount, in input order on ties. Off: Claims are handled in input '
        'order.'
    ),
    'RUNNING': (
        'On: Each payment is shown as the total paid to the member so far. Off: Each payment is shown on '
        'its own.'
    ),
}

def pay_member_claims(claims: list[tuple[str, str, int]], deductible: int, cap: int) -> dict[str, list[int]]:
    borne = {}
    used = {}
    payments = {}
    if DUPLICATE:
        seen = set()
    if FOLLOW_UP:
        kinds = {}
    if CARRY:
        carried = 0
    if GOODWILL:
        raised = {}
    for member, kind, amount in (sorted(claims, key=lambda claim: -claim[2]) if BIG_FIRST else claims):
        history = payments.setdefault(member, [])
        if DUPLICATE:
            if (member, kind, amount) in seen:
                history.append(0)
                continue
            seen.add((member, kind, amount))
        account = (member, kind) if DEDUCT_PER_KIND else member
        if CARRY:
            borne[account] = min(deductible, borne.get(account, 0) + carried)
        own = min(amount, deductible - borne.get(account, 0))
        if FAMILY:
            if list(borne.values()).count(deductible) >= 2:
                own = 0
        if FOLLOW_UP:
            if kinds.get(member) == kind:
                own = 0
            kinds[member] = kind
        borne[account] = borne.get(account, 0) + own
        amount -= own
        if COPAY:
            amount = max(0, amount - sum(paid > 0 for paid in history))
        pot = (member, kind) if CAP_PER_KIND else member
        room = cap - used.get(pot, 0)
        if GOODWILL:
            room += raised.get(member, 0)
        payment = min(amount, room)
        used[pot] = used.get(pot, 0) + payment
        if CARRY:
            carried = amount - payment
        if GOODWILL:
            if not payment:
                raised[member] = raised.get(member, 0) + 1
        history.append(payment)
    if RUNNING:
        return {member: [sum(history[:i + 1]) for i in range(len(history))] for member, history in payments.items()}
    return payments


# The generator of its calls.
INPUTS = (
    '`claims` is a non-empty list, with repeats allowed, of triples of two lower-case words and a whole '
    'number of at least 1, `deductible` is a whole number of at least 0, and `cap` is a whole number of at '
    'least 1.'
)


def draw_claims(rng, size, members, kinds, amounts):
    claims = []
    for _ in range(size):
        if claims and rng.random() < 0.12:
            claims.append(rng.choice(claims))
        else:
            claims.append((rng.choice(members + members[:1]), rng.choice(kinds), rng.choice(amounts)))
    return claims


def generate(rng, size):
    members = rng.sample(["ann", "bob", "cy", "di"], 3)
    kinds = rng.sample(["dental", "eye", "drug", "care"], rng.choice([2, 2, 3]))
    claims = draw_claims(rng, size, members, kinds, [1, 2, 3, 4, 5, 6, 8, 10, 14])
    return dict(claims=claims, deductible=rng.randint(3, 6), cap=rng.randint(6, 10 + size))


def generate_wide(rng, size):
    members = ["maria", "tom", "yusuf", "li", "christopher", "eve", "noor", "pavel", "zoe"]
    kinds = ["surgery", "physio", "hearing", "lab", "ambulance", "therapy", "maternity", "scan"]
    scale = rng.choice([1, 2, 5, 10, 40])
    amounts = [rng.randint(1, 14 * scale) for _ in range(9)]
    members, kinds = rng.sample(members, rng.randint(1, 5)), rng.sample(kinds, rng.randint(1, 4))
    claims = draw_claims(rng, size, members, kinds, amounts)
    return dict(claims=claims, deductible=rng.randint(0, 8) * scale, cap=rng.randint(1, (12 + size) * scale))
