# A model wrote this function with switches, from examples/subjects.txt:44.
SUMMARY = (
    "Runs a kitchen's ticket rail through `events` (action, table). Each table has a course count, which "
    "starts at 0. An 'order' raises the count by 1 and makes a ticket for that course, which normally goes to "
    'the end of the rail. If the rail then holds more than `limit` tickets, it overflows, and tickets are '
    "fired, normally from the front. A 'call' fires one waiting ticket of the table, if any, and a 'cancel' "
    'removes one without firing it. A fired ticket leaves the rail. Returns two lists of (table, course): the '
    'fired tickets in order, and the tickets still on the rail.'
)
RULES = {
    'STARTER': 'A ticket for course 1 that is put on the rail goes to its front.',
    'REMEMBER': (
        'A call that finds no ticket is remembered, at most one per table, and a cancel does not undo it. The '
        "table's next order uses up the remembered call. That order's ticket is fired at once, without "
        'touching the rail or firing anything else.'
    ),
    'TOGETHER': (
        'After a call fires a ticket from the rail, the frontmost waiting ticket with the same course number, '
        'if any, is fired too. This second firing sets off nothing further.'
    ),
    'PACE': (
        'Each ticket that an overflow fires is the frontmost one whose table differs from that of the ticket '
        'fired most recently, by any means. If there is none, or nothing has been fired yet, the front ticket '
        'is fired.'
    ),
    'REUSE': (
        "When a cancel removes a ticket whose course equals the table's course count, the count goes back by "
        '1.'
    ),
    'CHASE': (
        "After a call fires a ticket from the rail, the table's other waiting tickets move to the front of "
        'the rail, keeping their order, before anything else is fired.'
    ),
}
CHOICES = {
    'CALL_FRONT': (
        "On: A call fires the table's ticket nearest the front. Off: A call fires the table's ticket nearest "
        'the end.'
    ),
    'CANCEL_LAST': (
        "On: A cancel removes the table's ticket nearest the end. Off: A cancel removes the table's ticket "
        'nearest the front.'
    ),
    'DOUBLE': (
        'On: An overflow fires two tickets, one after the other, if there are that many. Off: An overflow '
        'fires one ticket.'
    ),
    'BY_TABLE': (
        'On: The tickets still on the rail are returned sorted by table and course. Off: The tickets still on '
        'the rail are returned from front to end.'
    ),
}

from typing import Literal


def fire_table_courses(events: list[tuple[Literal["order", "call", "cancel"], str]], limit: int) -> tuple[list[tuple[str, int]], list[tuple[str, int]]]:
    counts = {}
    rail = []
    fired = []
    if REMEMBER:
        called = set()
    for action, table in events:
        own = [ticket for ticket in rail if ticket[0] == table]
        if action == "order":
            counts[table] = counts.get(table, 0) + 1
            if REMEMBER:
                if table in called:
                    called.remove(table)
                    fired.append((table, counts[table]))
                    continue
            rail.append((table, counts[table]))
            if STARTER:
                if counts[table] == 1:
                    rail.insert(0, rail.pop())
            if len(rail) > limit:
                for _ in range(min(2, len(rail)) if DOUBLE else 1):
                    place = 0
                    if PACE:
                        if fired:
                            place = next((index for index, ticket in enumerate(rail) if ticket[0] != fired[-1][0]), 0)
                    fired.append(rail.pop(place))
        elif action == "call":
            if REMEMBER:
                if not own:
                    called.add(table)
            if own:
                fired.append(own[0] if CALL_FRONT else own[-1])
                rail.remove(fired[-1])
                if CHASE:
                    rail.sort(key=lambda ticket: ticket[0] != table)
                if TOGETHER:
                    for ticket in rail:
                        if ticket[1] == fired[-1][1]:
                            rail.remove(ticket)
                            fired.append(ticket)
                            break
        elif own:
            removed = own[-1] if CANCEL_LAST else own[0]
            rail.remove(removed)
            if REUSE:
                if removed[1] == counts[table]:
                    counts[table] -= 1
    return fired, sorted(rail) if BY_TABLE else rail


# The generator of its calls.
INPUTS = (
    "`events` is a non-empty list of pairs of 'order', 'call' or 'cancel' and a table's name, which is a "
    'lower-case word, and `limit` is a whole number of at least 1.'
)


def generate(rng, size):
    tables = rng.sample(["bar", "booth", "patio", "deck"], rng.choice([2, 2, 3]))
    actions = ["order"] * 6 + ["call"] * 2 + ["cancel"] * 2
    events = [("order" if index < 2 else rng.choice(actions), rng.choice(tables)) for index in range(size)]
    return dict(events=events, limit=rng.randint(2, 4))


def generate_wide(rng, size):
    pool = "terrace window garden corner balcony lounge counter fireplace alcove".split()
    tables = rng.sample(pool, rng.randint(1, min(7, 2 + size // 3)))
    limit = rng.randint(1, 2 + size // 3)
    rush = rng.choice([0, limit, limit])
    actions = ["order"] * 6 + ["call"] * 3 + ["cancel"] * 2
    events = [("order" if index < rush else rng.choice(actions), rng.choice(tables)) for index in range(size)]
    return dict(events=events, limit=limit)
