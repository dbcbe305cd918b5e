# A model wrote this function with switches, from examples/subjects.txt:12.
SUMMARY = (
    'Cuts messages (subject, day), given in time order, into threads. A subject with a colon is a '
    'reply; its topic is the text after the last colon, or else the whole subject, without spaces at '
    "the ends. A message joins the current thread if its topic matches that of the thread's first "
    'message and it comes within the allowed gap of days; otherwise it starts a new current thread. '
    'Returns the threads as lists of messages.'
)
RULES = {
    'DROP_COPY': (
        'A message with exactly the subject and day of the message directly before it in the input is '
        'dropped.'
    ),
    'SHORTENED': 'A non-empty topic also matches a thread whose topic begins with it.',
    'BLANK': (
        "A message with an empty topic matches every thread's topic, but must still meet all other "
        'conditions; a thread with an empty topic does not match other topics.'
    ),
    'PATIENCE': (
        "A thread's allowed gap grows by 1 day for each reply that it already holds, its first message "
        'included.'
    ),
    'FRESH': 'A message that is no reply never joins a thread whose last message is a reply.',
    'REOPEN': (
        'A reply that cannot join the current thread tries the thread just before it under the same '
        'conditions; if it joins, the two threads swap places, so that the joined one is current.'
    ),
}
CHOICES = {
    'FROM_FIRST': (
        "On: Days are counted from a thread's first message. Off: Days are counted from a thread's last "
        'message.'
    ),
    'INCLUSIVE': (
        'On: A message exactly the allowed gap away is still within it. Off: A message exactly the allowed '
        'gap away is too late.'
    ),
    'IGNORE_CASE': 'On: Topics are compared ignoring case. Off: Case matters when topics are compared.',
    'CURRENT_FIRST': (
        'On: Threads are returned in reverse, the current one first. Off: Threads are returned with the '
        'current one last.'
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
