# A model wrote this function with switches, from examples/subjects.txt:130.
SUMMARY = (
    "Resolves a user's permissions along `path`, a list of folder names. Each permission is a letter, and "
    "none is held at the start. Normally each step enters its folder and applies that folder's entry in "
    '`grants`. An empty entry counts as no entry. A lower-case letter grants that permission, and an '
    'upper-case letter revokes it. Granting a permission that is already held normally changes nothing. '
    'Returns, in path order, (folder, permissions held after the step as a text) for each step that is '
    'listed.'
)
RULES = {
    'UP': (
        "The name '..' enters no folder, but leaves the most recently entered folder that has not been "
        'left yet. The permissions return to what they were before that folder was entered, or to none if '
        'there is no folder to leave. Nothing else changes at that step.'
    ),
    'LOCK': (
        'A permission that an entry has revoked while it was held cannot be granted by the next folder '
        'entered that counts as having an entry. The lock ends with that folder, and no other step ends '
        'or restores it.'
    ),
    'ONCE': 'A folder whose name has been entered before counts as having no entry.',
    'FADE': (
        'Entering a folder that counts as having no entry removes the permission that has been held '
        'longest.'
    ),
    'LIMIT': (
        'Whenever granting a letter leaves more than 2 permissions held, the one held longest is removed.'
    ),
    'RENEW': (
        'Granting a permission that is already held makes it the newest one, as if it had not been held '
        'before.'
    ),
}
CHOICES = {
    'FOLD': (
        'On: The names in `path` are put in lower case before anything else, also for the result. The '
        'keys of `grants` stay as given. Off: The names in `path` keep their case, and case matters.'
    ),
    'REVOKE_LAST': (
        "On: An entry's grants are applied one by one in written order, and then its revocations. Off: An "
        "entry's revocations are applied first, and then its grants one by one in written order."
    ),
    'NEWEST_FIRST': (
        'On: Permissions are written from newest to longest held. Off: Permissions are written from longest '
        'held to newest.'
    ),
    'CHANGES_ONLY': (
        'On: A step is left out of the result if its permissions text equals that of the last step '
        'listed. Off: Every step is listed in the result.'
    ),
}

def resolve_path_permissions(path: list[str], grants: dict[str, str]) -> list[tuple[str, str]]:
    held = ""
    steps = []
    if UP:
        stack = []
    if LOCK:
        revoked = set()
    if ONCE:
        seen = set()
    for folder in path:
        if FOLD:
            folder = folder.lower()
        if UP:
            if folder == "..":
                held = stack.pop() if stack else ""
                steps.append((folder, held))
                continue
            stack.append(held)
        entry = grants.get(folder, "")
        if ONCE:
            if folder in seen:
                entry = ""
            seen.add(folder)
        if FADE:
            if not entry:
                held = held[1:]
        if LOCK:
            if entry:
                entry, revoked = [char for char in entry if char not in revoked], set()
        for char in sorted(entry, key=str.isupper if REVOKE_LAST else str.islower):
            if char.isupper():
                if LOCK:
                    if char.lower() in held:
                        revoked.add(char.lower())
                held = held.replace(char.lower(), "")
            elif char.islower():
                if RENEW:
                    held = held.replace(char, "")
                if char not in held:
                    held += char
                if LIMIT:
                    held = held[-2:]
        steps.append((folder, held))
    if CHANGES_ONLY:
        steps = [step for index, step in enumerate(steps) if index == 0 or step[1] != steps[index - 1][1]]
    return [(folder, text[::-1]) for folder, text in steps] if NEWEST_FIRST else steps


# The generator of its calls.
INPUTS = (
    "`path` is a non-empty list of folder names, each a word in any case or '..', with repeats, and "
    '`grants` is a possibly empty dict from words in any case to possibly empty texts of upper- and '
    'lower-case letters, in any order and possibly repeated.'
)


def generate(rng, size):
    folders = rng.sample(["home", "docs", "src", "pub", "tmp", "lib", "old"], 6)
    grants = {}
    for folder in folders[1:]:
        grants[folder] = "".join(rng.sample("rwx", rng.randint(1, 2)) + rng.sample("RWX", rng.randint(0, 1)))
    pool = folders * 2 + ["..", "..", folders[1].title()]
    return dict(path=[rng.choice(pool) for _ in range(size)], grants=grants)


def generate_wide(rng, size):
    names = "projects finance Reports archive shared photos Drafts backup invoices music team downloads admin".split()
    folders = rng.sample(names, rng.randint(2, 10))
    letters = rng.sample("rwxdacmsl", rng.randint(3, 6))
    grants = {}
    for folder in folders[rng.choice([0, 1, 1, 2]):]:
        entry = rng.sample(letters, rng.randint(0, len(letters) - 1))
        entry += [letter.upper() for letter in rng.sample(letters, rng.randint(0, 2))]
        if rng.random() < 0.3:
            entry += entry[:rng.randint(0, 1)]
            rng.shuffle(entry)
        grants[folder] = "".join(entry)
    pool = folders * 3 + [".."] * (len(folders) // 2 + 1) + [folders[1].title(), folders[-1].upper()]
    return dict(path=[rng.choice(pool) for _ in range(size)], grants=grants)
