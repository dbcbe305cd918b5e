# A model wrote this function with switches, from examples/subjects.txt:148.
SUMMARY = (
    "Merges address book `entries`, each written as 'name:number,number', one by one into a list of "
    'contacts. Empty numbers are ignored, and repeats within an entry count once. Unless a rule says '
    'otherwise, an entry that shares a number with existing contacts is merged into one of them, and any '
    'other entry becomes a new contact at the end. In a merge, the numbers that the contact lacks are '
    'appended to its numbers. Returns the contacts as (name, numbers), each showing at most `limit` '
    'numbers.'
)
RULES = {
    'DASHES': 'Dashes are removed from numbers before anything else.',
    'DITTO': (
        'An entry with an empty name takes the name of the nearest earlier entry that has one, if there is '
        'any.'
    ),
    'BY_NAME': (
        'An entry that finds no contact to merge into by number is merged into a contact that currently has '
        'the same name, if there is one and the name is not empty.'
    ),
    'BRIDGE': (
        'After an entry is merged into a contact, every other contact that it could have been merged into by '
        'a shared number is removed. In list order, their numbers are appended to the merged contact if it '
        'lacks them. Their names are lost.'
    ),
    'FULL': (
        'A contact that holds at least `limit` numbers when an entry arrives takes no part in any merge that '
        'this entry causes. A merge may still take a contact beyond `limit` numbers.'
    ),
    'RECENT': 'A contact that an entry is merged into moves to the end of the list.',
}
CHOICES = {
    'FIRST': (
        'On: If an entry could be merged into several contacts, the first of them in the list is taken. Off: '
        'If an entry could be merged into several contacts, the last of them in the list is taken.'
    ),
    'LONGER': (
        "On: A merge gives the contact the entry's name only if that is longer than the contact's own. Off: A "
        "merge gives the contact the entry's name unless that is empty."
    ),
    'KEEP_NEWEST': (
        "On: The result shows each contact's last `limit` numbers. Off: The result shows each contact's first "
        '`limit` numbers.'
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
INPUTS = (
    "`entries` is a non-empty list of texts 'name:number,number' with one colon, where the name is empty "
    'or made of capitalised words, and there are zero or more numbers of digits and inner dashes, which '
    'may repeat or be followed by a stray comma; `limit` is a whole number of at least 1.'
)


def generate(rng, size):
    names = ["Al", "Ann", "Anna", "Bo", "Cyril", "Dee", ""]
    pool = [str(number) for number in rng.sample(range(1000, 10000), 4 + size // 2)]
    entries = []
    for _ in range(size):
        numbers = rng.sample(pool, rng.choice([0, 1, 1, 1, 2, 2, 2]))
        numbers = [number[:2] + "-" + number[2:] if rng.random() < 0.15 else number for number in numbers]
        entries.append(rng.choice(names) + ":" + ",".join(numbers))
    return dict(entries=entries, limit=rng.choice([2, 3, 3]))


def generate_wide(rng, size):
    pool = ["Maria", "Maria Silva", "Tom", "Tom Weber", "Christopher", "Noor", "Dr Okafor", "Dentist", "Li", "Yusuf"]
    names = rng.sample(pool, rng.randint(3, 8)) + [""]
    limit = rng.choice([1, 2, 3, 4, 4, 5, 6, 8])
    digits = rng.choice([5, 7, 7, 9])
    phones = [str(number) for number in rng.sample(range(10 ** (digits - 1), 10 ** digits), 3 + limit + size)]
    entries = []
    for _ in range(size):
        numbers = rng.choices(phones, k=rng.choice([0, 1, 1, 2, 2, 3, min(limit, 5), limit + 1]))
        numbers = [
            f"{number[:3]}-{number[3:-2]}-{number[-2:]}".replace("--", "-") if rng.random() < 0.15 else number
            for number in numbers
        ]
        entries.append(rng.choice(names) + ":" + ",".join(numbers) + ("," if numbers and rng.random() < 0.06 else ""))
    return dict(entries=entries, limit=limit)
