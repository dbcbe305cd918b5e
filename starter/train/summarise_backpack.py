# A model wrote this function with switches, from examples/subjects.txt:75.
SUMMARY = (
    'Stacks pickups (item, count), one by one, into a backpack of at most slots stacks, each holding up '
    "to stack_size of one item; both are at least 1. A pickup tops up its item's stacks in slot order, "
    'then opens new ones, each filled as far as possible, while slots are free, and the rest is lost. A '
    'count that is not positive is ignored. Returns for each item that was picked up (item, its stack '
    'sizes in slot order, number lost).'
)
RULES = {
    'EVICT': (
        'Once per pickup, when it needs a new stack and no slot is free, the smallest stack of another '
        'item, the first in slot order on a tie, is thrown out and counted as lost for its own item, if it '
        'is smaller than what remains of the pickup; the other stacks close up.'
    ),
    'TWO_STACKS': 'An item that has two stacks opens no more and throws nothing out.',
    'RETRY': (
        'A pickup first takes back everything of its item that has been lost so far, adding it to its '
        'count.'
    ),
    'COMBO': (
        'A pickup of the same item as the previous pickup that was not ignored has 1 added to its count.'
    ),
    'NO_SINGLES': (
        'A remainder of exactly 1 opens no stack and throws nothing out if its item already has a stack, '
        'even one opened by this pickup; it is lost.'
    ),
    'FULL_BONUS': (
        'If an item has a stack of at least stack_size when a pickup begins, its stacks, new ones too, hold '
        'stack_size + 1 during that pickup, and keep what they hold afterwards.'
    ),
}
CHOICES = {
    'NEW_FRONT': 'On: A new stack goes in front of all others. Off: A new stack goes behind all others.',
    'BY_NAME': 'On: The result is sorted by item. Off: The result is in order of first handled pickup.',
    'KEEP_FREE': 'On: One slot is always kept free, unless there is only one. Off: All slots may be used.',
    'BIG_FIRST': (
        'On: Pickups are handled from the largest count to the smallest, in input order on ties. Off: '
        'Pickups are handled in the order given.'
    ),
}

def summarise_backpack(pickups: list[tuple[str, int]], slots: int, stack_size: int) -> list[tuple[str, list[int], int]]:
    stacks = []
    lost = {}
    if KEEP_FREE:
        slots = max(1, slots - 1)
    if COMBO:
        previous = None
    for item, count in (sorted(pickups, key=lambda pickup: -pickup[1]) if BIG_FIRST else pickups):
        if count <= 0:
            continue
        lost.setdefault(item, 0)
        if COMBO:
            if item == previous:
                count += 1
            previous = item
        if RETRY:
            count += lost[item]
            lost[item] = 0
        limit = stack_size
        if FULL_BONUS:
            if any(name == item and held >= stack_size for name, held in stacks):
                limit += 1
        for stack in stacks:
            if stack[0] == item:
                added = min(count, max(0, limit - stack[1]))
                stack[1] += added
                count -= added
        if EVICT:
            may_evict = True
        while count > 0:
            if TWO_STACKS:
                if sum(name == item for name, _ in stacks) >= 2:
                    break
            if NO_SINGLES:
                if count == 1 and any(name == item for name, _ in stacks):
                    break
            if EVICT:
                smaller = [stack for stack in stacks if stack[0] != item and stack[1] < count]
                if may_evict and smaller and len(stacks) >= slots:
                    victim = min(smaller, key=lambda stack: stack[1])
                    stacks.remove(victim)
                    lost[victim[0]] += victim[1]
                    may_evict = False
            if len(stacks) >= slots:
                break
            added = min(count, limit)
            if NEW_FRONT:
                stacks.insert(0, [item, added])
            else:
                stacks.append([item, added])
            count -= added
        lost[item] += count
    return [(item, [held for name, held in stacks if name == item], lost[item]) for item in (sorted(lost) if BY_NAME else lost)]


# The generator of its calls.
def generate(rng, size):
    items = rng.sample(["arrow", "coin", "gem", "herb", "potion"], rng.randint(2, 4))
    stack_size = rng.randint(3, 5 + size // 4)
    pickups = [(rng.choice(items), rng.choice([1, 1, 2, 2, 3, stack_size, stack_size + 1, 2 * stack_size + 1])) for _ in range(size)]
    return dict(pickups=pickups, slots=rng.randint(3, 5 + size // 5), stack_size=stack_size)
