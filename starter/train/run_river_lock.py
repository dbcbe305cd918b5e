# A model wrote this function with switches, from examples/subjects.txt:29.
SUMMARY = (
    "Reads a lock keeper's log, in which each letter is a boat that joins a queue, upper case going "
    "upstream and lower case going downstream, and each '/' runs the lock once. A run takes up to "
    "capacity boats from the queue of the lock's current direction, and then the direction flips. Other "
    "characters are ignored; returns each run's boats as a text, empty runs included."
)
RULES = {
    'ONCE': 'A letter that is already waiting in its queue, in the same case, does not join again.',
    'TURN_BACK': (
        'A boat whose letter is waiting in the other queue, in the other case, first removes from there the '
        'entry of that letter that would be taken first, and then joins its own queue as usual.'
    ),
    'SKIP_EMPTY': (
        'If at the start of a run the current direction has no boats and the other has some, the direction '
        'flips first.'
    ),
    'RUSH': 'A run takes 1 boat more if its queue holds at least twice the capacity.',
    'WAIT': (
        'A run whose queue, after any early flip, holds exactly one boat takes none, whatever other rules '
        'allow, if the run directly before it took any; the direction still flips.'
    ),
    'CONVOY': (
        'After a run has taken its boats, including any extra one, it goes on taking the next boat for as '
        'long as that has the same letter, ignoring case, as any boat of the run directly before.'
    ),
}
CHOICES = {
    'START_UP': (
        'On: The lock starts in the upstream direction. Off: The lock starts in the downstream direction.'
    ),
    'FINAL_RUN': (
        "On: The end of the log counts as one more '/'. Off: Nothing happens at the end of the log."
    ),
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
def generate(rng, size):
    letters = rng.choice(["ABCabc", "ABCDabc", "ABCabcd"])
    log = [rng.choice(letters) if index < 2 or rng.random() < 0.72 else "/" for index in range(size)]
    if size > 3 and rng.random() < 0.6:
        log[-1] = "/"
    return dict(log="".join(log), capacity=rng.choice([1, 2, 2]))
