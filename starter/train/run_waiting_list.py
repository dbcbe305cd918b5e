# A model wrote this function with switches, from examples/subjects.txt:43.
SUMMARY = (
    "Edits a restaurant's waiting list by instructions (action, number); tables gives the seats of each "
    "table, numbered from 0, and all start free. 'arrive' adds a party of that many guests to the end "
    "of the list. 'cancel' removes one waiting party of that size, if there is one. 'call' offers the "
    'table with that number, if it exists, to the waiting parties that fit it, and one of them is '
    'seated and leaves the list; the table can be called again at any time. Returns the seatings '
    '(table, party size) in order, and the sizes still waiting.'
)
RULES = {
    'WALK_IN': (
        'An arriving party is seated at once at the lowest-numbered table that has exactly its size and has '
        'had no seating yet, if there is one.'
    ),
    'SQUEEZE': (
        'If no waiting party fits a called table, parties with exactly 1 guest too many count as fitting.'
    ),
    'SHARE': (
        'Once per call, after the table has seated a party, the frontmost waiting party that fits the seats '
        'left over by that party, if any, is seated there too, as a seating of its own, with no squeezing '
        'or other preference.'
    ),
    'VARY': (
        'Of the parties that count as fitting a called table, those of the size of the latest seating at '
        'any table are left out of the choice, unless no others fit.'
    ),
    'PASSED_BACK': (
        'At the very end of a call whose first seated party was not at the front, after any further '
        'seating, the party then at the front, if any, moves to the end of the list.'
    ),
    'CANCEL_SHRINKS': (
        'A cancellation that finds no party of its size takes that many guests off the frontmost larger '
        'party, if there is one.'
    ),
}
CHOICES = {
    'LARGEST': (
        'On: A called table takes the largest party in the choice, the frontmost on ties. Off: A called '
        'table takes the frontmost party in the choice.'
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
def generate(rng, size):
    tables = [rng.choice([2, 3, 3, 4, 5]) for _ in range(rng.randint(2, 3))]
    instructions = []
    for i in range(size):
        action = "arrive" if i < size // 3 else rng.choice(["arrive", "arrive", "arrive", "call", "call", "call", "cancel", "cancel"])
        if action == "call":
            number = len(tables) if rng.random() < 0.05 else rng.randrange(len(tables))
        else:
            number = rng.choice([1, 2, 2, 3, 4, 4])
        instructions.append((action, number))
    return {"instructions": instructions, "tables": tables}
