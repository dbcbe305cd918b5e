# A model wrote this function with switches, from examples/subjects.txt:29.
SUMMARY = (
    "Reads a lock keeper's `log` character by character. Each letter is a boat that normally joins the "
    "end of a queue: the upstream queue for upper case, the downstream queue for lower case. Each '/' "
    "runs the lock once, and other characters are ignored. A run serves the queue of the lock's current "
    'direction and normally takes as many boats as it can, up to `capacity`. After each run the direction '
    "flips. Returns each run's boats as a text, empty runs included."
)
RULES = {
    'ONCE': 'A letter that is already waiting in its queue, in the same case, does not join again.',
    'TURN_BACK': (
        "If an arriving boat's letter is waiting in the other queue, in the other case, one entry of it is "
        'removed there: the one that a run would take first. The boat then joins its own queue as usual.'
    ),
    'SKIP_EMPTY': (
        'If the queue of the current direction is empty at the start of a run and the other queue is not, the '
        'direction flips before the run, as well as after it.'
    ),
    'RUSH': (
        'A run takes 1 boat more than `capacity` if the queue that it serves holds at least twice `capacity` '
        'boats.'
    ),
    'WAIT': (
        'A run takes no boat if the queue that it serves holds exactly one and the run directly before it '
        'took any. This holds whatever other rules allow, and the direction still flips after the run.'
    ),
    'CONVOY': (
        'After a run has taken all the boats that it otherwise may, it goes on taking the next boat for as '
        'long as that boat has the same letter, ignoring case, as any boat of the run directly before.'
    ),
}
CHOICES = {
    'START_UP': (
        'On: The lock starts in the upstream direction. Off: The lock starts in the downstream direction.'
    ),
    'FINAL_RUN': "On: The end of the log counts as one more '/'. Off: Nothing happens at the end of the log.",
    'NEWEST': (
        'On: A run takes the most recently arrived boats first. Off: A run takes the longest-waiting boats '
        'first.'
    ),
    'SORTED': (
        "On: A run's boats are written in alphabetical order. Off: A run's boats are written in the order "
        'taken.'
    ),
}

def run_river_lock(log: str, capacity: int) -> list[str]:
    queues = {True: [], False: []}
    upstream = True if START_UP else False
    runs = []
    for char in (log + "/" if FINAL_RUN else log):
        if char.isalpha():
            if TURN_BACK:
                if char.swapcase() in queues[char.islower()]:
                    queues[char.islower()].remove(char.swapcase())
            if ONCE:
                if char in queues[char.isupper()]:
                    continue
            if NEWEST:
                queues[char.isupper()].insert(0, char)
            else:
                queues[char.isupper()].append(char)
        elif char == "/":
            if SKIP_EMPTY:
                if not queues[upstream] and queues[not upstream]:
                    upstream = not upstream
            queue = queues[upstream]
            count = capacity
            if RUSH:
                if len(queue) >= 2 * capacity:
                    count += 1
            if CONVOY:
                while runs and count < len(queue) and queue[count].lower() in runs[-1].lower():
                    count += 1
            if WAIT:
                if len(queue) == 1 and runs and runs[-1]:
                    count = 0
            runs.append("".join(sorted(queue[:count]) if SORTED else queue[:count]))
            del queue[:count]
            upstream = not upstream
    return runs


# The generator of its calls.
INPUTS = (
    "`log` is a non-empty text of the letters a to z in either case, which may repeat, '/' and spaces, "
    'and `capacity` is a whole number of at least 1.'
)


def generate(rng, size):
    letters = rng.choice(["ABCabc", "ABCDabc", "ABCabcd"])
    log = [rng.choice(letters) if index < 2 or rng.random() < 0.72 else "/" for index in range(size)]
    if size > 3 and rng.random() < 0.6:
        log[-1] = "/"
    return dict(log="".join(log), capacity=rng.choice([1, 2, 2]))


def generate_wide(rng, size):
    capacity = rng.choice([1, 2, 3, 3, 4, 4, 5, 6, 8])
    letters = rng.sample("abcdefghijklmnopqrstuvwxyz", rng.randint(capacity + 1, 2 * capacity + 3))
    gap = rng.choice(["", "", " "])
    log = ""
    while len(log) < size * (1 + capacity // 3):
        upstream = rng.choice([0.15, 0.5, 0.85])
        boats = rng.choices(letters, k=rng.choice([0, 1, 2, capacity, capacity + 1, rng.randint(1, 3 * capacity)]))
        log += "".join(boat.upper() if rng.random() < upstream else boat for boat in boats) + "/" + gap
    if rng.random() < 0.3:
        log += rng.choice(letters)
    return dict(log=log.strip(), capacity=capacity)
