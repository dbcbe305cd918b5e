# A model wrote this function with switches, from examples/subjects.txt:43.
SUMMARY = (
    "Edits a restaurant's waiting list, which starts empty, by `instructions` (action, number). `tables` "
    "gives the seats of each table, numbered from 0. 'arrive' normally adds a party of that many guests "
    "to the end of the list. 'cancel' removes one waiting party of that size, if there is one. 'call' "
    'offers the table with that number, if it exists, to the candidates, which normally are the waiting '
    'parties that fit its seats. One candidate, if there is any, is seated and leaves the list. A table '
    'can be called again at any time, with all its seats. Returns the seatings (table, party size) in '
    'order, and the sizes still waiting.'
)
RULES = {
    'WALK_IN': (
        'An arriving party is seated at once at the lowest-numbered table that has exactly its size and has '
        'had no seating yet, if there is one.'
    ),
    'SQUEEZE': (
        'If no waiting party fits a called table, the parties with exactly 1 guest too many are the '
        'candidates.'
    ),
    'SHARE': (
        "After a 'call' has seated a party, the frontmost waiting party that fits the seats left over, if "
        "any, is seated there too, as a seating of its own. This happens at most once per 'call', and no "
        'other rule changes which party it is.'
    ),
    'VARY': (
        'Candidates for a called table that have the size of the latest seating, at any table, are passed '
        'over, unless there are no other candidates. This comes after any rule that adds candidates.'
    ),
    'PASSED_BACK': (
        "If the first party that a 'call' seats was not at the front of the list, the party at the front, "
        "if any, moves to the end of the list. This is the last step of the 'call', after all its "
        'seatings.'
    ),
    'CANCEL_SHRINKS': (
        'A cancellation that finds no party of its size takes that many guests off the frontmost larger '
        'party, if there is one.'
    ),
}
CHOICES = {
    'LARGEST': (
        'On: A called table takes the largest candidate, the frontmost on ties. Off: A called table takes '
        'the frontmost candidate.'
    ),
    'CANCEL_LAST': (
        'On: A cancellation removes the hindmost party of its size. Off: A cancellation removes the '
        'frontmost party of its size.'
    ),
    'FROM_ONE': (
        'On: In the returned seatings, table numbers are raised by 1. Off: In the returned seatings, table '
        'numbers are as in the instructions.'
    ),
    'NEWEST_FIRST': (
        'On: The waiting list is returned from end to front. Off: The waiting list is returned from front '
        'to end.'
    ),
}

from typing import Literal


def run_waiting_list(instructions: list[tuple[Literal["arrive", "cancel", "call"], int]], tables: list[int]) -> tuple[list[tuple[int, int]], list[int]]:
    waiting = []
    seatings = []
    for action, number in instructions:
        if action == "arrive":
            if WALK_IN:
                fresh = [table for table, seats in enumerate(tables) if seats == number and all(table != used for used, _ in seatings)]
                if fresh:
                    seatings.append((fresh[0], number))
                    continue
            waiting.append(number)
        elif action == "cancel":
            same = [i for i, party in enumerate(waiting) if party == number]
            if same:
                waiting.pop(same[-1] if CANCEL_LAST else same[0])
            if CANCEL_SHRINKS:
                larger = [i for i, party in enumerate(waiting) if party > number]
                if not same and larger:
                    waiting[larger[0]] -= number
        elif 0 <= number < len(tables):
            options = [i for i, party in enumerate(waiting) if party <= tables[number]]
            if SQUEEZE:
                if not options:
                    options = [i for i, party in enumerate(waiting) if party == tables[number] + 1]
            if not options:
                continue
            if VARY:
                if seatings:
                    options = [i for i in options if waiting[i] != seatings[-1][1]] or options
            chosen = max(options, key=lambda i: waiting[i]) if LARGEST else options[0]
            seatings.append((number, waiting.pop(chosen)))
            if SHARE:
                small = [party for party in waiting if party <= tables[number] - seatings[-1][1]]
                if small:
                    waiting.remove(small[0])
                    seatings.append((number, small[0]))
            if PASSED_BACK:
                if chosen:
                    waiting = waiting[1:] + waiting[:1]
    if FROM_ONE:
        seatings = [(table + 1, party) for table, party in seatings]
    return seatings, waiting[::-1] if NEWEST_FIRST else waiting


# The generator of its calls.
INPUTS = (
    "`instructions` is a non-empty list of pairs of 'arrive', 'cancel' or 'call' and a whole number, "
    "which is at least 1 for 'arrive' and 'cancel', and for 'call' is at least 0 and may lie beyond the "
    'end of `tables`; `tables` is a non-empty list of whole numbers of at least 1.'
)


def generate(rng, size):
    tables = [rng.choice([2, 2, 3, 3, 5]) for _ in range(rng.randint(2, 3))]
    instructions = []
    for i in range(size):
        action = "arrive" if i < size * 3 // 5 else rng.choice(["arrive"] + ["call"] * 3 + ["cancel"] * 2)
        if action == "call":
            number = len(tables) if rng.random() < 0.05 else rng.randrange(len(tables))
        else:
            number = rng.choice([1, 2, 3, 3, 4, 4])
            if action == "cancel" and i and instructions[0][0] == "arrive" and rng.random() < 0.5:
                number = instructions[0][1]
        instructions.append((action, number))
    return {"instructions": instructions, "tables": tables}


def generate_wide(rng, size):
    top = rng.choice([4, 6, 8, 10, 12, 20])
    tables = [rng.randint(rng.choice([1, top // 2]), top) for _ in range(rng.randint(1, 9))]
    parties = [rng.randint(1, top // 2) for _ in range(2)] + [rng.choice(tables) + extra for extra in (0, 1, 1)]
    parties.append(rng.randint(1, top))
    instructions = []
    for i in range(size):
        action = "arrive" if i < size * 2 // 5 else rng.choice(["arrive"] * 3 + ["call"] * 4 + ["cancel"] * 2)
        if action == "call":
            number = len(tables) + rng.randint(0, 3) if rng.random() < 0.06 else rng.randrange(len(tables))
        else:
            number = rng.choice(parties)
        instructions.append((action, number))
    return {"instructions": instructions, "tables": tables}
