# A model wrote this function with switches, from examples/subjects.txt:148.
SUMMARY = (
    "Merges address book entries written as 'name:number,number', one by one; empty numbers are "
    'ignored. An entry that shares a number with an existing contact is merged into one such contact, '
    'which gains the numbers it lacks at its end; otherwise the entry becomes a new contact at the end. '
    'Repeats within an entry count once. Returns the contacts as (name, numbers).'
)
RULES = {
    'DASHES': 'Dashes are removed from numbers before anything else.',
    'DITTO': (
        'An entry with an empty name takes the name of the entry before it, as filled in, if there is one.'
    ),
    'BY_NAME': (
        'An entry that shares no number is merged into a contact that currently has its non-empty name, if '
        'there is one.'
    ),
    'BRIDGE': (
        "After an entry's numbers are added, every other candidate contact that shared a number with the "
        'entry itself is removed, in list order, and its missing numbers are appended to the merged '
        'contact; its name is lost.'
    ),
    'FULL': (
        'A contact that holds at least limit numbers when an entry arrives is no candidate for any merge or '
        'absorption by that entry; a merge itself may take a contact beyond limit.'
    ),
    'RECENT': 'A contact that an entry is merged into moves to the end of the list.',
}
CHOICES = {
    'FIRST': (
        'On: Of several candidate contacts the first in the list is taken. Off: Of several candidate '
        'contacts the last in the list is taken.'
    ),
    'LONGER': (
        "On: A merge gives the contact the entry's name if that is longer than its own. Off: A merge gives "
        "the contact the entry's name if that is not empty."
    ),
    'KEEP_NEWEST': (
        "On: The result shows each contact's last limit numbers. Off: The result shows each contact's first "
        'limit numbers.'
    ),
    'DROP_EMPTY': (
        'On: Contacts without numbers are left out of the result. Off: Contacts without numbers stay in the '
        'result.'
    ),
}

def merge_contacts(entries: list[str], limit: int) -> list[tuple[str, list[str]]]:
    contacts = []
    if DITTO:
        previous = ""
    for entry in entries:
        name, _, text = entry.partition(":")
        if DASHES:
            text = text.replace("-", "")
        numbers = [number for number in dict.fromkeys(text.split(",")) if number]
        if DITTO:
            name = previous = name or previous
        candidates = [contact for contact in contacts if len(contact[1]) < limit] if FULL else contacts
        matches = [contact for contact in candidates if set(numbers) & set(contact[1])]
        if BRIDGE:
            sharing = matches
        if BY_NAME:
            matches = matches or [contact for contact in candidates if name and contact[0] == name]
        if not matches:
            contacts.append([name, numbers])
            continue
        target = matches[0] if FIRST else matches[-1]
        if (len(name) > len(target[0]) if LONGER else name):
            target[0] = name
        target[1] = list(dict.fromkeys(target[1] + numbers))
        if BRIDGE:
            for other in sharing:
                if other is not target:
                    target[1] = list(dict.fromkeys(target[1] + other[1]))
                    contacts = [contact for contact in contacts if contact is not other]
        if RECENT:
            contacts = [contact for contact in contacts if contact is not target] + [target]
    if DROP_EMPTY:
        contacts = [contact for contact in contacts if contact[1]]
    return [(name, numbers[-limit:] if KEEP_NEWEST else numbers[:limit]) for name, numbers in contacts]


# The generator of its calls.
def generate(rng, size):
    names = ["Al", "Ann", "Anna", "Bo", "Cyril", "Dee", ""]
    pool = [str(number) for number in rng.sample(range(100, 1000), 4 + size // 2)]
    entries = []
    for _ in range(size):
        numbers = rng.sample(pool, rng.choice([0, 1, 1, 1, 2, 2, 2]))
        numbers = [number[0] + "-" + number[1:] if rng.random() < 0.15 else number for number in numbers]
        entries.append(rng.choice(names) + ":" + ",".join(numbers))
    return dict(entries=entries, limit=rng.choice([2, 3, 3]))
