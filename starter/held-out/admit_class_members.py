# A model wrote this function with switches, from examples/subjects.txt:114.
SUMMARY = (
    "Reads a gym class's desk log character by character. A lower-case letter asks for a place for that "
    'member, who is admitted if fewer than places are in the class and otherwise joins the end of the '
    'waiting list; a member already in either is not added again. The same letter in upper case cancels '
    'the member from both, and a place freed in the class goes to one waiting member. Other characters '
    'are ignored. Returns the class and the waiting list as texts.'
)
RULES = {
    'PENALTY': (
        "After a member's cancellation removes them from the class, their next request is ignored, once."
    ),
    'NUDGE': (
        'A request by a member who is already waiting moves them one position towards the front of the '
        'waiting list.'
    ),
    'SHORT_LIST': (
        'When a member joins the waiting list and it then holds more than places + 1 members, the one at '
        'its front is dropped, before any move of the newcomer to the front.'
    ),
    'RETURNING': (
        'A member who has cancelled from the class or the waiting list before joins the waiting list at its '
        'front.'
    ),
    'COMMITTED': (
        'Each time a member is admitted from the waiting list, their next cancellation is ignored and has '
        'no other effect.'
    ),
    'SQUEEZE': (
        'The first time that a cancellation frees a place while more than one member is waiting, two are '
        'admitted one after the other; later cancellations admit nobody while the class is still full.'
    ),
}
CHOICES = {
    'FRONT': (
        'On: A freed place goes to the member at the front of the waiting list. Off: A freed place goes to '
        'the waiting member who is first in the alphabet.'
    ),
    'TAKE_SPOT': (
        'On: A member admitted from the waiting list is inserted at the position of the one who cancelled; '
        'of two admitted together, the second thus stands before the first. Off: A member admitted from the '
        'waiting list is put at the end of the class.'
    ),
    'NEW_FIRST': (
        'On: A member admitted directly is put at the front of the class. Off: A member admitted directly '
        'is put at the end of the class.'
    ),
    'SORT_WAITING': (
        'On: The waiting list is returned from end to front. Off: The waiting list is returned from front '
        'to end.'
    ),
}

def admit_class_members(log: str, places: int) -> tuple[str, str]:
    admitted = []
    waiting = []
    if PENALTY:
        barred = set()
    if RETURNING:
        cancelled = set()
    if COMMITTED:
        committed = set()
    if SQUEEZE:
        squeezed = False
    for char in log:
        member = char.lower()
        if char.islower():
            if PENALTY:
                if member in barred:
                    barred.remove(member)
                    continue
            if NUDGE:
                if member in waiting:
                    position = waiting.index(member)
                    waiting.insert(max(0, position - 1), waiting.pop(position))
            if member in admitted or member in waiting:
                continue
            if len(admitted) < places:
                admitted.insert(0 if NEW_FIRST else len(admitted), member)
                continue
            waiting.append(member)
            if SHORT_LIST:
                if len(waiting) > places + 1:
                    waiting.pop(0)
            if RETURNING:
                if member in cancelled:
                    waiting.insert(0, waiting.pop())
        elif char.isupper():
            if COMMITTED:
                if member in committed:
                    committed.remove(member)
                    continue
            if RETURNING:
                if member in admitted or member in waiting:
                    cancelled.add(member)
            if member in waiting:
                waiting.remove(member)
            elif member in admitted:
                spot = admitted.index(member)
                admitted.remove(member)
                if PENALTY:
                    barred.add(member)
                limit = places
                if SQUEEZE:
                    if len(waiting) > 1 and not squeezed:
                        limit, squeezed = places + 1, True
                while waiting and len(admitted) < limit:
                    chosen = waiting[0] if FRONT else min(waiting)
                    waiting.remove(chosen)
                    admitted.insert(spot if TAKE_SPOT else len(admitted), chosen)
                    if COMMITTED:
                        committed.add(chosen)
    return "".join(admitted), "".join(reversed(waiting) if SORT_WAITING else waiting)


# The generator of its calls.
def generate(rng, size):
    members = rng.sample("abcdefgh", 7)
    log = "".join(members[:min(size, rng.randint(3, 6))])
    while len(log) < size:
        roll = rng.random()
        log += rng.choice(log).upper() if roll < 0.45 else rng.choice(log).lower() if roll < 0.7 else rng.choice(members)
    return dict(log=log, places=rng.choice([2, 2, 3]))
