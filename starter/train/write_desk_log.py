# A model wrote this function with switches, from examples/subjects.txt:88.
SUMMARY = (
    'Simulates a help desk and writes its work as a compact text. Tickets (name, priority) arrive one '
    'per turn in order; after every second arrival the waiting ticket with the highest priority is '
    'served, and after the last arrival the rest are served one by one. After each serving, every '
    'waiting ticket gains 1 priority, unless it is already at top or above. Each served ticket is '
    'written as its name, a separator and its priority then, and the entries are joined by spaces.'
)
RULES = {
    'CHASE': (
        'A ticket that arrives while one of the same name is waiting is not added, and its own priority is '
        'ignored; the waiting one keeps its place and gains 1 priority, even beyond top. It still counts as '
        'an arrival.'
    ),
    'REOPEN': (
        'A ticket that is added after one of the same name has been served starts with 1 more priority, '
        'even beyond top.'
    ),
    'OLDEST': (
        'After each serving and the usual gain, the longest-waiting ticket gains 1 more, unless it is at '
        'top or above.'
    ),
    'ALTERNATE': 'Tickets with the name of the ticket served last are passed over if any other is waiting.',
    'DITTO': (
        'A priority equal to that at which the ticket directly before was served is not written, nor is its '
        "separator; any '^' stays."
    ),
    'MARK': (
        "A served ticket whose priority is higher than its given one has '^' at the end of its entry; the "
        'given one is taken after any lowering to top and before any raise for reopening.'
    ),
}
CHOICES = {
    'FIRST_TIE': (
        'On: Of equal priorities the longest-waiting ticket is served. Off: Of equal priorities the most '
        'recently added ticket is served.'
    ),
    'EARLY_START': (
        'On: The servings come after arrivals 1, 3, 5 and so on. Off: The servings come after arrivals 2, '
        '4, 6 and so on.'
    ),
    'CLAMP': (
        'On: A given priority above top is lowered to top before anything else. Off: A given priority above '
        'top is kept.'
    ),
    'COLON': 'On: A written priority is preceded by \':\'. Off: A written priority is preceded by \'=\'.',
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
def generate(rng, size):
    names = rng.sample(["vpn", "mail", "wifi", "disk", "fax", "app"], min(6, 3 + size // 5))
    top = rng.randint(5, 7)
    tickets = [(rng.choice(names), rng.choice([1, 1, 2, 2, 3, 3, 4, top + 1])) for _ in range(size)]
    return dict(tickets=tickets, top=top)
