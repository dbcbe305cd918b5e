# A model wrote this function with switches, from examples/subjects.txt:12.
SUMMARY = (
    'Cuts `messages` (subject, day), given in time order, into threads. A message whose subject has a colon '
    "is a reply. A message's topic is the text after the last colon, or else the whole subject, without "
    "spaces at the ends. A thread's topic is that of its first message. The threads form a list, and the last "
    'one is the current thread. A message normally joins the current thread if the topics match and it comes '
    "within the thread's allowed gap. Normally only equal topics match, and the allowed gap is `gap` days. A "
    'message that joins no thread starts a new current thread. Returns the threads as lists of messages.'
)
RULES = {
    'DROP_COPY': (
        'A message with exactly the subject and day of the message directly before it in the input is '
        'dropped.'
    ),
    'SHORTENED': (
        "A message with a non-empty topic matches any thread whose topic begins with the message's topic."
    ),
    'BLANK': (
        "A message with an empty topic matches every thread's topic, but must still meet all other "
        'conditions. A thread with an empty topic does not match messages with other topics.'
    ),
    'PATIENCE': (
        "A thread's allowed gap grows by 1 day for each reply that it already holds, its first message "
        'included.'
    ),
    'FRESH': 'A message that is no reply never joins a thread whose last message is a reply.',
    'REOPEN': (
        'A reply that cannot join the current thread tries the thread just before it, under the same '
        'conditions. If the reply joins, the two threads swap places, so that the joined one is current.'
    ),
}
CHOICES = {
    'FROM_FIRST': (
        "On: A message's gap from a thread is counted from the thread's first message. Off: A message's gap "
        "from a thread is counted from the thread's last message."
    ),
    'INCLUSIVE': (
        'On: A message exactly the allowed gap away is still in time. Off: A message exactly the allowed gap '
        'away is too late.'
    ),
    'IGNORE_CASE': 'On: Topics are compared ignoring case. Off: Case matters when topics are compared.',
    'CURRENT_FIRST': (
        'On: The list of threads is returned in reverse, with the current thread first. Off: The list of '
        'threads is returned as it stands, with the current thread last.'
    ),
}

def cut_mail_threads(messages: list[tuple[str, int]], gap: int) -> list[list[tuple[str, int]]]:
    threads = []
    if DROP_COPY:
        messages = [message for i, message in enumerate(messages) if i == 0 or message != messages[i - 1]]
    for subject, day in messages:
        topic = subject.rpartition(":")[2].strip()
        if IGNORE_CASE:
            topic = topic.lower()
        candidates = threads[-1:]
        if REOPEN:
            if ":" in subject:
                candidates += threads[-2:-1]
        for thread in candidates:
            heading = thread[0][0].rpartition(":")[2].strip()
            if IGNORE_CASE:
                heading = heading.lower()
            matches = topic == heading
            if SHORTENED:
                if topic and heading.startswith(topic):
                    matches = True
            if BLANK:
                if not topic:
                    matches = True
            if FRESH:
                if ":" not in subject and ":" in thread[-1][0]:
                    continue
            allowed = gap
            if PATIENCE:
                allowed += sum(":" in other for other, _ in thread)
            waited = day - (thread[0][1] if FROM_FIRST else thread[-1][1])
            if matches and (waited <= allowed if INCLUSIVE else waited < allowed):
                thread.append((subject, day))
                if REOPEN:
                    if thread is not threads[-1]:
                        threads[-2:] = [threads[-1], thread]
                break
        else:
            threads.append([(subject, day)])
    return threads[::-1] if CURRENT_FIRST else threads


# The generator of its calls.
INPUTS = (
    '`messages` is a non-empty list of pairs of a subject and a day of at least 0, with days never falling, '
    'where a subject is a possibly empty text of letters in any case, digits, spaces and colons, and `gap` is '
    'a whole number of at least 0.'
)


def generate(rng, size):
    topics = rng.sample(["Trip plan", "Tax form", "Lunch today", "Bug list"], 2)
    topic, day, messages = topics[0], rng.randint(1, 5), []
    for _ in range(size):
        if messages and rng.random() < 0.1:
            messages.append(messages[-1])
            continue
        if rng.random() < 0.4:
            topic = rng.choice(topics)
        text = rng.choice([topic] * 5 + [topic.lower(), topic.split()[0], ""])
        messages.append(((rng.choice(["", "", "Re: ", "Re: ", "Fwd: Re: "]) + text).strip(), day))
        day += rng.choice([0, 1, 1, 1, 2, 2, 3])
    return dict(messages=messages, gap=rng.randint(2, 4))


def generate_wide(rng, size):
    pool = [
        "Budget review 2024", "Invoice 881", "Holiday rota", "Server outage", "Quarterly report draft",
        "Keys", "Team dinner", "Contract renewal", "Meeting notes", "Meeting room booking",
    ]
    topics = rng.sample(pool, rng.randint(1, 4))
    prefixes = ["", "", "", "Re: ", "Re: ", "RE: ", "Fw: ", "Re: Re: Fwd: ", "AW:", "Urgent: "]
    gap = rng.choice([0, 1, 2, 5, 7, 10, 14, 30])
    topic, day, messages = topics[0], rng.choice([0, 0, rng.randint(1, 300), rng.randint(1, 300)]), []
    for _ in range(size):
        if messages and rng.random() < 0.08:
            messages.append(messages[-1])
            continue
        if rng.random() < 0.35:
            topic = rng.choice(topics)
        text = rng.choice([topic] * 9 + [topic.lower(), topic.upper(), topic + " ", topic.split()[0], topic[:6], ""])
        messages.append((rng.choice(prefixes) + text, day))
        day += rng.choice([0, 1, gap // 2, rng.randint(0, gap), gap, gap + 1])
    return dict(messages=messages, gap=gap)
