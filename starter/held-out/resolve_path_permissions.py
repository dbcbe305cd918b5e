# A model wrote this function with switches, from examples/subjects.txt:130.
SUMMARY = (
    "Resolves a user's permissions along a path, given as a list of folder names. The permissions, each "
    "a letter, start empty, and each folder's entry in grants, if it has a non-empty one, is applied on "
    'entering it: a lower-case letter grants that permission and an upper-case letter revokes it. '
    'Returns (folder, permissions as a text) for each step.'
)
RULES = {
    'UP': (
        "The folder name '..' returns to the permissions that held before the most recent folder that has "
        'not yet been left was entered, or to none if there is no such folder; nothing else happens at that '
        'step.'
    ),
    'LOCK': (
        'A permission that an entry has revoked while it was held cannot be granted by the next folder '
        'entered that counts as having an entry; the lock ends there, and going back up neither ends nor '
        'restores it.'
    ),
    'ONCE': 'A folder that has been entered before counts as having no entry.',
    'FADE': 'Entering a folder without an entry removes the permission that has been held longest.',
    'LIMIT': 'When a grant leaves more than 2 permissions held, the one held longest is removed.',
    'RENEW': 'Granting a permission that is already held makes it the newest one.',
}
CHOICES = {
    'FOLD': (
        "On: The path's folder names are lowercased before anything else, also for the result, while the "
        'keys of grants stay as given. Off: Folder names keep their case.'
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
        'On: A step is left out if its text equals that of the last step listed. Off: Every step is listed.'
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
def generate(rng, size):
    folders = rng.sample(["home", "docs", "src", "pub", "tmp", "lib", "old"], 6)
    grants = {folder: "".join(rng.sample("rwx", rng.randint(1, 2)) + rng.sample("RWX", rng.randint(0, 1))) for folder in folders[1:]}
    pool = folders * 2 + ["..", "..", folders[1].title()]
    return dict(path=[rng.choice(pool) for _ in range(size)], grants=grants)
