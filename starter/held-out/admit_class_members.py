# A model wrote this function with switches, from examples/subjects.txt:114.
SUMMARY = (
    "Reads a gym class's desk `log` character by character. Each member is a lower-case letter, and that "
    'letter requests a place for them. The member is normally admitted if fewer than `places` are in the '
    'class, and otherwise normally joins the end of the waiting list. A member already in either is not added '
    'again. The same letter in upper case is a cancellation, which normally removes the member from the class '
    'or the waiting list. A place freed in the class normally goes to one waiting member. Other characters '
    "are ignored. Returns the class and the waiting list, each as a text of its members' letters."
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
        'When a member joins the waiting list and it then holds more than `places` + 1 members, the one who '
        'was at its front before this request is dropped.'
    ),
    'RETURNING': (
        'A member whom a cancellation has ever removed from the class or the waiting list goes to the front '
        'whenever they join the waiting list.'
    ),
    'COMMITTED': (
        'Each time a member is admitted from the waiting list, their next cancellation is ignored and has no '
        'other effect.'
    ),
    'SQUEEZE': (
        'The first time that a cancellation frees a place while more than one member is waiting, two are '
        'admitted, one after the other. A later cancellation admits nobody if it leaves `places` members in '
        'the class.'
    ),
}
CHOICES = {
    'FRONT': (
        'On: A freed place goes to the member at the front of the waiting list. Off: A freed place goes to '
        'the waiting member who is first in the alphabet.'
    ),
    'TAKE_SPOT': (
        'On: Each member admitted from the waiting list is inserted into the class at the index that the '
        'cancelling member had, pushing back anyone who stands there. Off: Each member admitted from the '
        'waiting list is put at the end of the class.'
    ),
    'NEW_FIRST': (
        'On: A member admitted without waiting is put at the front of the class. Off: A member admitted '
        'without waiting is put at the end of the class.'
    ),
    'SORT_WAITING': (
        'On: The waiting list is returned from end to front. Off: The waiting list is returned from front to '
        'end.'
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
INPUTS = (
    '`log` is a non-empty text of the letters a to z in either case, perhaps with spaces and commas, and '
    '`places` is a whole number of at least 1.'
)


def generate(rng, size):
    members = rng.sample("abcdefgh", 7)
    log = "".join(members[:min(size, rng.randint(4, 7))])
    while len(log) < size:
        roll = rng.random()
        member = rng.choice(log if roll < 0.4 else log[-4:] if roll < 0.75 else members)
        log += member.upper() if roll < 0.4 else member.lower()
    return dict(log=log, places=rng.choice([2, 2, 3]))


def generate_wide(rng, size):
    places = rng.randint(1, 2 + size // 4)
    members = rng.sample("abcdefghijklmnopqrstuvwxyz", min(26, 2 * places + rng.randint(2, 5)))
    booked = members[:rng.choice([1, places, places + 2, 2 * places + 2])]
    events = booked[:]
    for _ in range(size):
        roll = rng.random()
        member = rng.choice(booked if roll < 0.6 else members)
        events.append(member.upper() if roll < 0.4 or roll > 0.97 else member)
        booked.append(member)
    width, separator = rng.randint(4, 8), rng.choice(["", "", " ", ", "])
    log = separator.join("".join(events[start:start + width]) for start in range(0, len(events), width))
    return dict(log=log, places=places)
