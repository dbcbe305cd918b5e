# A model wrote this function with switches, from examples/subjects.txt:20.
SUMMARY = (
    "Decides pickers' pay `requests` (picker, crates) one by one. `tallies` holds each picker's unpaid "
    'crates, with 0 for a picker who is not in it, and `budget` is the number of crates that can be paid '
    "today. Normally a request is paid if it is positive and both the picker's tally and the remaining "
    'budget cover it, and is otherwise refused. The crates paid are taken off both the tally and the '
    'budget. Returns (picker, crates paid) for each request, with 0 for a refused one.'
)
RULES = {
    'TRIM': (
        "A request for more than the picker's tally covers is cut to what it covers, if that is positive. "
        'Anything that raises or lowers what a tally covers counts here, and this cut comes before any cut '
        'for the budget.'
    ),
    'ADVANCE': (
        "Until a picker's first payment, their tally covers 2 crates more than it otherwise would, even if "
        'the picker is not in `tallies`. The payment can leave the tally negative.'
    ),
    'FEE': (
        'After each payment to a picker but their first, 1 further crate is taken off their tally, even if '
        'that makes it negative.'
    ),
    'NO_DOUBLE': 'A request is refused if its picker received the most recent payment.',
    'HALF_CAP': (
        'A request for more than half the remaining budget, rounded up, is cut to that amount just before '
        'it is checked.'
    ),
    'COOL_OFF': (
        "After a picker's request is refused, their next request to be handled is refused automatically. An "
        'automatic refusal does not cause another one.'
    ),
}
CHOICES = {
    'WHOLE_TALLY': (
        'On: No crate of a tally is held back. Off: One crate of each tally is held back, so that a tally, '
        'even one of 0, covers 1 crate less than it otherwise would.'
    ),
    'SMALL_FIRST': (
        'On: Requests are handled from fewest crates asked for to most. Off: Requests are handled from most '
        'crates asked for to fewest.'
    ),
    'NAME_TIES': (
        'On: Requests for equally many crates are handled in alphabetical order of picker, and in input '
        'order for the same picker. Off: Requests for equally many crates are handled in input order.'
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
INPUTS = (
    '`requests` is a non-empty list of pairs of a capitalised name, which may repeat, and a whole number of '
    'at least 0, `tallies` is a dict, possibly empty or lacking some of these names, from capitalised names '
    'to whole numbers of at least 0, and `budget` is a whole number of at least 0.'
)


def generate(rng, size):
    pickers = rng.sample(["Ana", "Bo", "Cy", "Dee", "Eli"], rng.randint(2, 3))
    tallies = {picker: rng.randint(2, 5 + size) for picker in pickers}
    requests = [
        (rng.choice(pickers) if rng.random() < 0.93 else "Max", rng.choice([1, 2, 2, 3, 3, 4, 6])) for _ in range(size)
    ]
    return dict(requests=requests, tallies=tallies, budget=rng.randint(3 + size, 6 + 3 * size))


def generate_wide(rng, size):
    names = ["Maria", "Tom", "Yusuf", "Li", "Christopher", "Noor", "Pavel", "Zoe", "Ingrid", "Kwame"]
    pickers = rng.sample(names, rng.randint(2, 3 + size // 6))
    top = rng.choice([3, 6, 10, 15, 25, 60])
    amounts = [rng.randint(1, top) for _ in range(2 + size // 5)]
    requests = [(rng.choice(pickers), rng.choice(amounts) if rng.random() < 0.95 else 0) for _ in range(size)]
    tallies = {}
    for picker in pickers:
        asked = [crates for name, crates in requests if name == picker]
        near = sum(rng.sample(asked, rng.randint(len(asked) // 2, len(asked)))) + rng.randint(-2, 2)
        if rng.random() < 0.88:
            tallies[picker] = max(0, near) + rng.choice([0, 0, top])
    total = sum(crates for _, crates in requests)
    budget = 0 if rng.random() < 0.03 else rng.randint(total // 3, total + top)
    return dict(requests=requests, tallies=tallies, budget=budget)
