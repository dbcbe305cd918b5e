# A model wrote this function with switches, from examples/subjects.txt:75.
SUMMARY = (
    'Stacks `pickups` (item, count), one by one, into a backpack with `slots` slots. A slot holds one stack '
    'of one item, normally of at most `stack_size`. A pickup whose count is not positive is ignored. Any '
    "other pickup first tops up its item's stacks in slot order. It then normally opens new stacks, each "
    'filled as far as possible, while a usable slot is free. The rest of the pickup is lost. Returns (item, '
    'its stack sizes in slot order, number lost) for each item with a pickup that was not ignored.'
)
RULES = {
    'EVICT': (
        'When a pickup needs a new stack and no usable slot is free, it throws out the smallest stack of '
        'another item, the first in slot order on a tie. This happens at most once per pickup, and only if '
        'the stack is smaller than what remains of the pickup. The stack counts as lost for its own item, and '
        'the other stacks close up.'
    ),
    'TWO_STACKS': 'An item that has two stacks opens no more, and no room is made for it.',
    'RETRY': (
        'A pickup first takes back everything of its item that has been lost so far. That amount is added to '
        'its count and is no longer lost.'
    ),
    'COMBO': (
        'A pickup has 1 added to its count if the pickup handled before it, not counting ignored ones, was of '
        'the same item.'
    ),
    'NO_SINGLES': (
        'If exactly 1 remains of a pickup after topping up and its item already has a stack, even one opened '
        'by this pickup, the 1 is lost. No stack is opened and no room is made for it.'
    ),
    'FULL_BONUS': (
        'If an item has a stack of at least `stack_size` when its pickup begins, its stacks, new ones too, '
        'can hold `stack_size` + 1 during that pickup. The stacks keep what they hold afterwards.'
    ),
}
CHOICES = {
    'NEW_FRONT': 'On: A new stack goes in front of all others. Off: A new stack goes behind all others.',
    'BY_NAME': (
        'On: The result is sorted by item. Off: The result lists the items in the order in which their first '
        'pickups were handled, not counting ignored ones.'
    ),
    'KEEP_FREE': 'On: The number of usable slots is `slots` - 1, but at least 1. Off: All slots are usable.',
    'BIG_FIRST': (
        'On: Pickups are handled from the largest count to the smallest, in input order on ties. Off: Pickups '
        'are handled in the order given.'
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
INPUTS = (
    '`pickups` is a non-empty list of pairs of a lower-case word and a whole number, which may be 0 or '
    'negative, and `slots` and `stack_size` are whole numbers of at least 1.'
)


def generate(rng, size):
    items = rng.sample(["arrow", "coin", "gem", "herb", "potion"], rng.randint(2, 4))
    stack_size = rng.randint(3, 5 + size // 4)
    counts = [1, 1, 2, 2, 3, stack_size, stack_size + 1, 2 * stack_size + 1]
    pickups = [(rng.choice(items), rng.choice(counts)) for _ in range(size)]
    return dict(pickups=pickups, slots=rng.randint(3, 5 + size // 5), stack_size=stack_size)


def generate_wide(rng, size):
    pool = "torch rope apple stone feather bandage mushroom cobblestone wood key".split()
    slots = rng.randint(1, 4 + size // 2)
    items = rng.sample(pool, rng.randint(1 + slots // 3, min(10, slots + 2)))
    stack_size = rng.choice([1, 2, 3, 6, 10, 12, 16, 20, 64, 99])
    pickups = []
    for _ in range(size):
        counts = [1, 2, stack_size, stack_size + 1, rng.randint(1, stack_size), rng.randint(1, 3 * stack_size)]
        pickups.append((rng.choice(items), rng.choice(counts * 4 + [0, -rng.randint(1, stack_size)])))
    return dict(pickups=pickups, slots=slots, stack_size=stack_size)
