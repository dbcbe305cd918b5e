# A model wrote this function with switches, from examples/subjects.txt:20.
SUMMARY = (
    "Decides pickers' pay requests (picker, crates) one by one against their tallies of unpaid crates, "
    'an unknown picker having none, and a budget of crates that can be paid today. A request is paid if '
    "it is positive and both the picker's tally and the budget cover it, and it then reduces both. "
    'Returns (picker, crates paid) for each request, with 0 for a refused one.'
)
RULES = {
    'TRIM': (
        "Before any cut for the budget, a request is cut to what the picker's tally covers, counting any "
        'advance and any crate held back, if that is positive.'
    ),
    'ADVANCE': (
        "Until a picker's first payment, the tally, also the 0 of an unknown picker, covers 2 crates more; "
        'the payment can leave it negative.'
    ),
    'FEE': (
        'Each payment to a picker after the first costs one further crate of the tally, which is deducted '
        'afterwards without a check.'
    ),
    'NO_DOUBLE': 'A request is refused if its picker received the most recent payment.',
    'HALF_CAP': 'A request is cut to half the remaining budget, rounded up, just before it is checked.',
    'COOL_OFF': (
        "After a refusal for any other reason, the picker's next request to be handled is refused too, "
        'which does not cause a further refusal.'
    ),
}
CHOICES = {
    'WHOLE_TALLY': (
        'On: A tally covers as many crates as it holds. Off: One crate of each tally is held back, so that '
        'it counts as one lower for all purposes.'
    ),
    'SMALL_FIRST': (
        'On: Requests are handled from fewest crates to most. Off: Requests are handled from most crates to '
        'fewest.'
    ),
    'NAME_TIES': (
        'On: Requests for equally many crates are handled by picker name, then in input order. Off: '
        'Requests for equally many crates are handled in input order.'
    ),
    'INPUT_ORDER': 'On: The result is in input order. Off: The result is in the order handled.',
}

def settle_crate_requests(requests: list[tuple[str, int]], tallies: dict[str, int], budget: int) -> list[tuple[str, int]]:
    left = dict(tallies)
    decided = {}
    if NO_DOUBLE:
        latest = None
    if COOL_OFF:
        cooling = set()
    order = range(len(requests))
    if NAME_TIES:
        order = sorted(order, key=lambda i: requests[i][0])
    for i in sorted(order, key=lambda i: requests[i][1] if SMALL_FIRST else -requests[i][1]):
        picker, crates = requests[i]
        if COOL_OFF:
            if picker in cooling:
                cooling.remove(picker)
                decided[i] = (picker, 0)
                continue
        cover = left.get(picker, 0) if WHOLE_TALLY else left.get(picker, 0) - 1
        if ADVANCE:
            if not any(name == picker and paid for name, paid in decided.values()):
                cover += 2
        if TRIM:
            if cover > 0:
                crates = min(crates, cover)
        if HALF_CAP:
            crates = min(crates, (budget + 1) // 2)
        accepted = 0 < crates <= min(cover, budget)
        if NO_DOUBLE:
            accepted = accepted and picker != latest
        if accepted:
            left[picker] = left.get(picker, 0) - crates
            budget -= crates
            if FEE:
                if any(name == picker and paid for name, paid in decided.values()):
                    left[picker] -= 1
            if NO_DOUBLE:
                latest = picker
        if COOL_OFF:
            if not accepted:
                cooling.add(picker)
        decided[i] = (picker, crates if accepted else 0)
    return [decided[i] for i in (sorted(decided) if INPUT_ORDER else decided)]


# The generator of its calls.
def generate(rng, size):
    pickers = rng.sample(["Ana", "Bo", "Cy", "Dee", "Eli"], rng.randint(2, 3))
    tallies = {picker: rng.randint(2, 5 + size) for picker in pickers}
    requests = [(rng.choice(pickers) if rng.random() < 0.93 else "Max", rng.choice([1, 2, 2, 3, 3, 4, 6])) for _ in range(size)]
    return dict(requests=requests, tallies=tallies, budget=rng.randint(3 + size, 6 + 3 * size))
