# A model wrote this function with switches, from examples/subjects.txt:60.
SUMMARY = (
    "Merges and numbers contract clauses (author, depth, title), with depths from 1. Each author's "
    'clauses form a queue, and the authors take turns in order of first appearance, one clause per '
    "turn, until all are used. A clause's depth is cut to max_depth (at least 1). If a counter exists "
    'at that depth, it rises by 1 and all deeper ones are dropped; otherwise all missing counters down '
    "to that depth start at 1. Returns (counters joined by '.', title) for each clause in the order "
    'placed.'
)
RULES = {
    'KEEP_CHILDREN': (
        'An author keeps the turn while their next clause has a greater given depth than the one just '
        'placed.'
    ),
    'NO_REPEAT': 'A clause whose title has already been placed is dropped, and its author keeps the turn.',
    'NO_JUMP': (
        "A clause's depth is also cut to 1 more than the number of counters of the clause placed before it, "
        'or to 1 at the start.'
    ),
    'OWN_SECTION': (
        "A clause placed directly after another author's clause has its depth lessened by 1, not below 1, "
        'before any cut.'
    ),
    'RESERVE': (
        'A clause whose final depth is 1 and that directly follows a clause with several counters raises '
        'the top counter by 2 instead of 1.'
    ),
    'MARK_AUTHOR': (
        "A clause with several counters has '*' after its number if its author is not that of the latest "
        'clause with a single counter or, if there is none yet, of the very first clause placed.'
    ),
}
CHOICES = {
    'LONGEST_FIRST': (
        'On: The authors are first sorted by falling number of clauses, keeping their order on ties. Off: '
        'The authors are not sorted by their number of clauses.'
    ),
    'LAST_STARTS': (
        'On: The order of authors is reversed, after any sorting. Off: The order of authors is not '
        'reversed.'
    ),
    'FINAL_DOT': (
        "On: A number with a single counter ends in '.'. Off: A number with a single counter has no dot."
    ),
    'BRACKETS': (
        "On: Every counter after the first is written in round brackets, in place of the '.' before it. "
        "Off: Every counter after the first has a '.' before it."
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
def generate(rng, size):
    authors = rng.sample(["buyer", "seller", "bank"], rng.choice([2, 2, 3]))
    titles = rng.sample("Scope Fees Term Tax Law Risk Data Audit Notice Price Goods Title Costs Delay Waiver Breach Cure Venue Rent Use".split(), size)
    clauses = []
    for title in titles:
        if clauses and rng.random() < 0.15:
            title = rng.choice(clauses)[2]
        clauses.append((rng.choice(authors), rng.choice([1, 1, 2, 2, 3, 3, 4]), title))
    return dict(clauses=clauses, max_depth=rng.choice([2, 3, 3, 4]))
