# A model wrote this function with switches, from examples/subjects.txt:60.
SUMMARY = (
    "Merges and numbers contract `clauses` (author, depth, title). Each author's clauses form a queue. The "
    'authors take turns, normally in order of first appearance and placing one clause per turn, until all '
    "queues are empty. A clause's depth is cut to at most `max_depth`. Numbers come from a list of counters, "
    "one per depth from 1, which starts empty. If a counter exists at the clause's depth, it normally rises "
    'by 1, and all deeper counters are dropped. Otherwise all missing counters down to that depth start at 1. '
    "A clause's number is a text that shows all counters from the top one down. Returns (number, title) for "
    'each clause in the order placed.'
)
RULES = {
    'KEEP_CHILDREN': (
        'An author keeps the turn while their next clause is deeper than the one they have just placed, by '
        'the depths given in `clauses`.'
    ),
    'NO_REPEAT': 'A clause whose title has already been placed is dropped, and its author keeps the turn.',
    'NO_JUMP': (
        "A clause's depth is cut to at most 1 more than the number of counters of the clause placed before "
        'it. The first clause placed gets depth 1.'
    ),
    'OWN_SECTION': (
        "A clause placed directly after another author's clause has its depth lowered by 1, but not below 1, "
        'before the depth is cut in any way.'
    ),
    'RESERVE': (
        'A clause whose final depth is 1 and that directly follows a clause with several counters raises the '
        'top counter by 2 instead of 1.'
    ),
    'MARK_AUTHOR': (
        "A clause with several counters has '*' after its number if its author differs from the author of the "
        'latest clause with a single counter. While there is no clause with a single counter, the author of '
        'the first clause placed is used for this comparison.'
    ),
}
CHOICES = {
    'LONGEST_FIRST': (
        'On: Before the first turn, the authors are sorted by falling number of clauses, in order of first '
        'appearance on ties. Off: The authors are not sorted by their number of clauses.'
    ),
    'LAST_STARTS': (
        'On: Before the first turn, and after any sorting, the order of the authors is reversed. Off: The '
        'order of the authors is not reversed.'
    ),
    'FINAL_DOT': (
        "On: A number with a single counter ends in '.'. Off: A number with a single counter has no dot."
    ),
    'BRACKETS': (
        "On: Every counter after the first is written in round brackets, with no dot, as in '2(1)(3)'. Off: "
        "Every counter after the first has a '.' before it, as in '2.1.3'."
    ),
}

def number_merged_clauses(clauses: list[tuple[str, int, str]], max_depth: int) -> list[tuple[str, str]]:
    queues = {}
    for author, depth, title in clauses:
        queues.setdefault(author, []).append((depth, title))
    turns = list(queues)
    if LONGEST_FIRST:
        turns.sort(key=lambda author: -len(queues[author]))
    if LAST_STARTS:
        turns.reverse()
    counters = []
    numbered = []
    if OWN_SECTION:
        previous = None
    if MARK_AUTHOR:
        opener = None
    while turns:
        author = turns.pop(0)
        queue = queues[author]
        depth, title = queue.pop(0)
        if NO_REPEAT:
            if any(title == other for _, other in numbered):
                if queue:
                    turns.insert(0, author)
                continue
        if queue:
            turns.append(author)
            if KEEP_CHILDREN:
                if queue[0][0] > depth:
                    turns.insert(0, turns.pop())
        if OWN_SECTION:
            if numbered and author != previous:
                depth = max(1, depth - 1)
            previous = author
        depth = min(depth, max_depth)
        if NO_JUMP:
            depth = min(depth, len(counters) + 1)
        if RESERVE:
            if depth == 1 and len(counters) > 1:
                counters[0] += 1
        if depth > len(counters):
            counters += [1] * (depth - len(counters))
        else:
            counters = counters[:depth - 1] + [counters[depth - 1] + 1]
        number = str(counters[0]) + "".join(f"({count})" if BRACKETS else f".{count}" for count in counters[1:])
        if FINAL_DOT:
            if depth == 1:
                number += "."
        if MARK_AUTHOR:
            if depth == 1 or not numbered:
                opener = author
            if author != opener:
                number += "*"
        numbered.append((number, title))
    return numbered


# The generator of its calls.
INPUTS = (
    '`clauses` is a non-empty list of triples of a lower-case author, a depth of at least 1 and a capitalised '
    'title of one or two words, where authors and titles may repeat, and `max_depth` is a whole number of at '
    'least 1.'
)


def generate(rng, size):
    authors = rng.sample(["buyer", "seller", "bank"], rng.choice([2, 2, 3]))
    pool = "Scope Fees Term Tax Law Risk Data Audit Notice Price Goods Title Costs Delay Waiver Breach Cure Venue"
    titles = rng.sample(pool.split() + ["Rent", "Use"], size)
    clauses = []
    for title in titles:
        if clauses and rng.random() < 0.15:
            title = rng.choice(clauses)[2]
        clauses.append((rng.choice(authors), rng.choice([1, 1, 2, 2, 3, 3, 4]), title))
    return dict(clauses=clauses, max_depth=rng.choice([2, 3, 3, 4]))


def generate_wide(rng, size):
    authors = "landlord tenant agent insurer supplier client guarantor contractor council".split()
    authors = rng.sample(authors, rng.choice([1, 2, 2, 3, 4, 5]))
    topics = "Deposit Repairs Insurance Delivery Payment Liability Renewal Termination Privacy Warranty".split()
    kinds = ["", " terms", " dates", " limits", " disputes"]
    titles = rng.sample([topic + kind for topic in topics for kind in kinds], size)
    max_depth = rng.choice([1, 2, 3, 4, 5, 5, 6, 7])
    clauses, depth = [], rng.randint(1, max_depth)
    for title in titles:
        if clauses and rng.random() < 0.12:
            title = rng.choice(clauses)[2]
        clauses.append((rng.choice(authors), depth, title))
        depth = min(max_depth + 2, rng.choice([1, depth, depth + 1, depth + 1, depth + 2, max(1, depth - 1)]))
    return dict(clauses=clauses, max_depth=max_depth)
