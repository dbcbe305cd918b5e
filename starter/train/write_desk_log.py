# A model wrote this function with switches, from examples/subjects.txt:88.
SUMMARY = (
    'Simulates a help desk and writes its work as a compact text. The `tickets` (name, given priority) '
    'arrive one by one in order, and wait. One ticket is served after every other arrival, and after the '
    'last arrival the rest are served one by one. Normally the waiting ticket with the highest priority is '
    'served. After each serving, every waiting ticket gains 1 priority, unless it is already at `top` or '
    "above. A served ticket's entry is normally its name, a separator and its priority when served. Returns "
    'the entries in order of serving, joined by spaces.'
)
RULES = {
    'CHASE': (
        'A ticket that arrives while one of the same name is waiting is not added, but still counts as an '
        'arrival. Its own priority is ignored. The waiting ticket keeps its place and gains 1 priority, '
        'even beyond `top`.'
    ),
    'REOPEN': (
        'A ticket that starts to wait after one of the same name has been served gains 1 priority at once, '
        'even beyond `top`.'
    ),
    'OLDEST': (
        'After each serving and the usual gain, the longest-waiting ticket gains 1 more, unless it is at '
        '`top` or above.'
    ),
    'ALTERNATE': (
        'Tickets with the name of the ticket served last are passed over if a ticket of another name is '
        'waiting.'
    ),
    'DITTO': (
        'An entry leaves out its separator and priority if the ticket directly before was served at the '
        'same priority. Anything else in the entry stays.'
    ),
    'MARK': (
        "A ticket that has gained any priority by the time it is served, even on arrival, has '^' at the "
        'end of its entry.'
    ),
}
CHOICES = {
    'FIRST_TIE': (
        'On: Of tickets with equal priority, the one that has waited longest is served. Off: Of tickets '
        'with equal priority, the one that started to wait last is served.'
    ),
    'EARLY_START': (
        'On: The servings come after arrivals 1, 3, 5 and so on. Off: The servings come after arrivals 2, '
        '4, 6 and so on.'
    ),
    'CLAMP': (
        'On: A given priority above `top` is lowered to `top` before anything else. Off: A given priority '
        'above `top` is kept.'
    ),
    'COLON': "On: The separator is ':'. Off: The separator is '='.",
}

def write_desk_log(tickets: list[tuple[str, int]], top: int) -> str:
    incoming = [(name, min(priority, top)) for name, priority in tickets] if CLAMP else list(tickets)
    waiting = []
    served = []
    entries = []
    batch = 1 if EARLY_START else 2
    while incoming or waiting:
        for name, priority in incoming[:batch]:
            if CHASE:
                same = [ticket for ticket in waiting if ticket[0] == name]
                if same:
                    same[0][1] += 1
                    continue
            waiting.append([name, priority, priority])
            if REOPEN:
                if any(ticket[0] == name for ticket in served):
                    waiting[-1][1] += 1
        incoming, batch = incoming[batch:], 2
        options = range(len(waiting))
        if ALTERNATE:
            if served:
                options = [index for index in options if waiting[index][0] != served[-1][0]] or options
        ticket = waiting.pop(max(options, key=lambda index: (waiting[index][1], -index if FIRST_TIE else index)))
        level = f":{ticket[1]}" if COLON else f"={ticket[1]}"
        if DITTO:
            if served and served[-1][1] == ticket[1]:
                level = ""
        if MARK:
            if ticket[1] > ticket[2]:
                level += "^"
        entries.append(ticket[0] + level)
        served.append(ticket)
        for other in waiting:
            if other[1] < top:
                other[1] += 1
        if OLDEST:
            if waiting and waiting[0][1] < top:
                waiting[0][1] += 1
    return " ".join(entries)


# The generator of its calls.
INPUTS = (
    '`tickets` is a non-empty list of pairs of a lower-case word, which may repeat, and a whole number of '
    'at least 0, which may be above `top`, and `top` is a whole number of at least 1.'
)


def generate(rng, size):
    names = rng.sample(["vpn", "mail", "wifi", "disk", "fax", "app"], min(6, 3 + size // 5))
    top = rng.randint(5, 7)
    tickets = [(rng.choice(names), rng.choice([1, 1, 2, 2, 3, 3, 4, top + 1])) for _ in range(size)]
    return dict(tickets=tickets, top=top)


def generate_wide(rng, size):
    names = ["printer", "password", "laptop", "badge", "backup", "phone", "licence", "monitor", "sso", "spreadsheet"]
    names = rng.sample(names, rng.randint(2, min(10, 4 + size // 3)))
    top = rng.choice([1, 2, 3, 4, 6, 8, 9, 10, 12, 20, 50, 100])
    near = [max(0, top - rng.randint(0, 6)) for _ in range(5)]
    priorities = near + [rng.randint(0, top), top + rng.randint(1, 5)]
    return dict(tickets=[(rng.choice(names), rng.choice(priorities)) for _ in range(size)], top=top)
