# A model wrote this function with switches, from examples/subjects.txt:162.
SUMMARY = (
    'Builds release notes from commits (action, topic), applied in order to a list of notes (kind, '
    "topic, count). 'feat' and 'fix' add a note of that kind with count 1 at the end. 'revert' picks "
    'one note of its topic and removes it, and does nothing if there is none. Then the notes are '
    'grouped by kind, keeping their order, and each group is cut to limit notes. Returns the notes of '
    'the two groups in one list.'
)
RULES = {
    'MERGE': (
        'A commit whose kind (after any refiling of a fix as a feat) and topic a note already has adds what '
        'it counts, normally 1, to the count of the first such note instead of adding a note.'
    ),
    'FOLD_FIX': (
        'A fix directly after a feat commit of the same topic counts as another feat commit; the commit '
        'before is judged as it was given.'
    ),
    'PEEL': 'A revert that picks a note with a count above 1 only lowers the count by 1.',
    'REAPPLY': (
        'A revert that finds no note of its topic puts the note of that topic removed most recently back at '
        'the end, with its kind and count, if there is one; each removal can be undone once.'
    ),
    'GATHER': (
        'After a feat or fix has been applied, all notes of its topic move to the end of the list, keeping '
        'their order.'
    ),
    'HEAVY': (
        'A feat or fix of a topic that an earlier revert commit has named, with or without effect, counts 2 '
        'instead of 1.'
    ),
}
CHOICES = {
    'REVERT_LAST': (
        'On: A revert picks the last note of its topic in the list. Off: A revert picks the first note of '
        'its topic in the list.'
    ),
    'FIXES_FIRST': 'On: The fixes come before the feats. Off: The feats come before the fixes.',
    'KEEP_END': (
        'On: A group that is too long keeps its last notes. Off: A group that is too long keeps its first '
        'notes.'
    ),
    'REVERSED': 'On: After cutting, each group is reversed. Off: After cutting, each group keeps its order.',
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
def generate(rng, size):
    commits = []
    for _ in range(size):
        topic = commits[-1][1] if commits and rng.random() < 0.3 else rng.choice(["ui", "db", "api", "cli"])
        commits.append((rng.choice(["feat", "feat", "feat", "fix", "fix", "revert", "revert"]), topic))
    return {"commits": commits, "limit": rng.choice([1, 2, 2, 3, 4])}
