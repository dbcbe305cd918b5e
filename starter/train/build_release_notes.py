# A model wrote this function with switches, from examples/subjects.txt:162.
SUMMARY = (
    'Builds release notes from `commits` (action, topic), which are applied in order to a list of notes '
    "(kind, topic, count). Unless a rule says otherwise, a 'feat' or 'fix' counts 1 and adds a note of "
    "that kind with that count at the end, and a 'revert' picks one note of its topic and removes it, or "
    'does nothing if there is none. Finally the notes are split into two groups by kind, in list order, '
    'and each group is cut to at most `limit` notes. Returns the notes of one group and then those of the '
    'other, in one list.'
)
RULES = {
    'MERGE': (
        'A feat or fix adds no note if a note with its kind and topic already exists. What the commit counts '
        'is added to the count of the first note that matches. The kind is judged after any rule that changes '
        'it.'
    ),
    'FOLD_FIX': (
        "A fix is treated as a feat if the commit directly before it was given as a 'feat' of the same topic."
    ),
    'PEEL': 'A revert that picks a note with a count above 1 only lowers the count by 1.',
    'REAPPLY': (
        'A revert that finds no note of its topic puts back the most recently removed note of that topic, if '
        'there is one. The note goes to the end of the list, with its kind and count. Each removal can be '
        'undone only once.'
    ),
    'GATHER': (
        'After a feat or fix has been applied, all notes of its topic move to the end of the list, keeping '
        'their order.'
    ),
    'HEAVY': (
        'A feat or fix counts 2 instead of 1 if an earlier revert named its topic, even a revert that had no '
        'effect.'
    ),
}
CHOICES = {
    'REVERT_LAST': (
        'On: A revert picks the last note of its topic in the list. Off: A revert picks the first note of its '
        'topic in the list.'
    ),
    'FIXES_FIRST': 'On: The fixes come before the feats. Off: The feats come before the fixes.',
    'KEEP_END': (
        'On: A group that is too long keeps its last `limit` notes. Off: A group that is too long keeps its '
        'first `limit` notes.'
    ),
    'REVERSED': (
        'On: After cutting, each group is reversed. Off: After cutting, each group keeps its order.'
    ),
}

from typing import Literal


def build_release_notes(commits: list[tuple[Literal["feat", "fix", "revert"], str]], limit: int) -> list[tuple[str, str, int]]:
    notes = []
    if REAPPLY:
        removed = {}
    for index, (action, topic) in enumerate(commits):
        if action == "revert":
            places = [i for i, note in enumerate(notes) if note[1] == topic]
            if not places:
                if REAPPLY:
                    if removed.get(topic):
                        notes.append(removed[topic].pop())
                continue
            place = places[-1] if REVERT_LAST else places[0]
            if PEEL:
                if notes[place][2] > 1:
                    notes[place] = (notes[place][0], topic, notes[place][2] - 1)
                    continue
            if REAPPLY:
                removed.setdefault(topic, []).append(notes[place])
            del notes[place]
            continue
        if FOLD_FIX:
            if index and tuple(commits[index - 1]) == ("feat", topic):
                action = "feat"
        notes.append((action, topic, 1))
        if HEAVY:
            if ("revert", topic) in commits[:index]:
                notes[-1] = (action, topic, 2)
        if MERGE:
            first = [note[:2] for note in notes].index((action, topic))
            if first < len(notes) - 1:
                count = notes.pop()[2]
                notes[first] = (action, topic, notes[first][2] + count)
        if GATHER:
            notes.sort(key=lambda note: note[1] == topic)
    result = []
    for kind in (("fix", "feat") if FIXES_FIRST else ("feat", "fix")):
        group = [note for note in notes if note[0] == kind]
        group = group[max(0, len(group) - limit):] if KEEP_END else group[:limit]
        result += group[::-1] if REVERSED else group
    return result


# The generator of its calls.
INPUTS = (
    "`commits` is a non-empty list of pairs of 'feat', 'fix' or 'revert' and a lower-case word, in any "
    'order and with repeats, and `limit` is a whole number of at least 1.'
)


def generate(rng, size):
    commits = []
    for _ in range(size):
        topic = commits[-1][1] if commits and rng.random() < 0.3 else rng.choice(["ui", "db", "api", "cli"])
        action = rng.choice(["feat", "feat", "feat", "fix", "fix", "revert", "revert"])
        if commits and commits[-1][0] == "revert" and rng.random() < 0.25:
            action, topic = commits[-1]
        elif commits and action == "revert":
            topic = rng.choice(commits)[1]
        commits.append((action, topic))
    return {"commits": commits, "limit": rng.choice([1, 2, 2, 3, 4])}


def generate_wide(rng, size):
    pool = ["parser", "login", "search", "export", "cache", "docs", "billing", "installer", "notifications", "sync"]
    topics = rng.sample(pool, rng.randint(2, 10))
    actions = rng.choice([["feat"] * 4 + ["fix"] * 2, ["feat"] * 2 + ["fix"] * 4]) + ["revert"] * rng.randint(1, 3)
    commits = []
    for _ in range(size):
        topic = commits[-1][1] if commits and rng.random() < 0.3 else rng.choice(topics)
        commits.append((rng.choice(actions), topic))
    return {"commits": commits, "limit": rng.randint(1, 4 + size // 4)}
