# A model wrote this function with switches, from examples/subjects.txt:91.
SUMMARY = (
    "Seats `groups` (name, people) one by one in a cinema. `rows` holds each row's number of seats. Rows "
    'and seats count from 0, and each row fills from seat 0 upwards. A group is split into blocks of at '
    'most `max_block` people. Each block in turn normally takes the next free seats of one row that has '
    'room for it. Normally returns one entry (name, row, first seat, people) for each block, in the order '
    'handled, with row and seat -1 for a block that finds no room.'
)
RULES = {
    'GAP': (
        'A block leaves 1 seat empty before it if the last block seated in that row has another name. For '
        'this block, that row counts as having 1 free seat fewer, both in the test of room and when rows '
        'are compared.'
    ),
    'BREAK_UP': (
        'A block of several people that finds no room is replaced by its two halves, the larger first. The '
        'halves are handled next and may be halved again.'
    ),
    'NEARBY': (
        'Of the rows with room, a block prefers those at most 1 away from the row of the latest seated '
        'block with the same name. This comes before any other preference.'
    ),
    'NO_SINGLE': (
        'Rows that a block would leave with exactly 1 free seat after it are set aside, unless no possible '
        'row would remain. This is the last step before rows are compared by their free seats.'
    ),
    'GIVE_UP': (
        'Once a block is reported without room, all waiting blocks from the same entry of `groups` are '
        'reported without room, each at its present size, without looking for seats.'
    ),
    'JOIN': (
        'A seated block gets no entry of its own if the last entry of the result so far has the same name '
        'and row. Its people are added to that entry, which keeps its first seat and may exceed '
        '`max_block`.'
    ),
}
CHOICES = {
    'EVEN': (
        'On: A group is split into the fewest blocks possible, as equal as possible, larger ones first. '
        'Off: A group is split into blocks of `max_block` people, followed by one block for any rest.'
    ),
    'TIGHTEST': (
        'On: Of the rows with room that no rule sets aside, a block takes the one with the fewest free '
        'seats. Off: Of the rows with room that no rule sets aside, a block takes the one with the most '
        'free seats.'
    ),
    'FRONT': (
        'On: A tie between rows for a block goes to the lowest row number. Off: A tie between rows for a '
        'block goes to the highest row number.'
    ),
    'BIG_FIRST': (
        'On: Groups are handled from largest to smallest, in input order on ties. Off: Groups are handled '
        'in input order.'
    ),
}

def seat_cinema_groups(groups: list[tuple[str, int]], rows: list[int], max_block: int) -> list[tuple[str, int, int, int]]:
    free = list(rows)
    seated = []
    if GAP:
        last_name = {}
    if NEARBY:
        last_row = {}
    for name, people in (sorted(groups, key=lambda group: -group[1]) if BIG_FIRST else groups):
        blocks = [min(max_block, people - start) for start in range(0, people, max_block)]
        if EVEN:
            blocks = [people // len(blocks) + (i < people % len(blocks)) for i in range(len(blocks))]
        while blocks:
            size = blocks.pop(0)
            room = [seats - (last_name.get(row, name) != name) for row, seats in enumerate(free)] if GAP else free
            options = [row for row, seats in enumerate(room) if seats >= size]
            if BREAK_UP:
                if not options and size > 1:
                    blocks[:0] = [size - size // 2, size // 2]
                    continue
            if not options:
                seated.append((name, -1, -1, size))
                if GIVE_UP:
                    seated += [(name, -1, -1, rest) for rest in blocks]
                    break
                continue
            if NEARBY:
                if name in last_row:
                    options = [row for row in options if abs(row - last_row[name]) <= 1] or options
            if NO_SINGLE:
                options = [row for row in options if room[row] - size != 1] or options
            chosen = min(options, key=lambda row: (room[row] if TIGHTEST else -room[row], row if FRONT else -row))
            first = rows[chosen] - room[chosen]
            free[chosen] = room[chosen] - size
            if GAP:
                last_name[chosen] = name
            if NEARBY:
                last_row[name] = chosen
            if JOIN:
                if seated and seated[-1][:2] == (name, chosen):
                    _, _, first, earlier = seated.pop()
                    size += earlier
            seated.append((name, chosen, first, size))
    return seated


# The generator of its calls.
INPUTS = (
    '`groups` is a non-empty list of pairs of a capitalised name, which may repeat, and a whole number of '
    'at least 1, `rows` is a non-empty list of whole numbers of at least 1, and `max_block` is a whole '
    'number of at least 1.'
)


def generate(rng, size):
    names = "Ash Bell Cox Day Eng Fox Gray Hill Ito Jay Kim Lee May Ng Orr Poe Qi Roy Sim Tan".split()
    groups = [(name, rng.choice([1, 2, 2, 3, 4, 5, 5, 7])) for name in rng.sample(names, size)]
    count = rng.randint(3, 4)
    length = max(3, sum(people for _, people in groups) // count)
    rows = [length + rng.choice([-1, 0, 0, 1, 2]) for _ in range(count)]
    return dict(groups=groups, rows=rows, max_block=rng.choice([3, 3, 4]))


def generate_wide(rng, size):
    names = "Garcia Okafor Novak Smith Haddad Lindqvist Rossi Wu Patel Fernandez Murphy Sato Weber Dubois".split()
    names = rng.sample(names, min(len(names), size + 2))
    max_block = rng.choice([1, 2, 3, 5, 5, 6, 7, 8, 10, 12])
    groups = [
        (rng.choice(names), rng.choice([1, 2, max_block, max_block + 1, rng.randint(1, 3 * max_block + 1)]))
        for _ in range(size)
    ]
    count = rng.randint(1, 9)
    length = max(2, sum(people for _, people in groups) * rng.choice([8, 10, 12, 15]) // (10 * count))
    rows = [max(1, length + rng.choice([-3, -1, 0, 0, 1, 2, max_block])) for _ in range(count)]
    return dict(groups=groups, rows=rows, max_block=max_block)
