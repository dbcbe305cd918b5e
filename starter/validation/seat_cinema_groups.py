# A model wrote this function with switches, from examples/subjects.txt:91.
SUMMARY = (
    'Seats groups (name, people) one by one in a cinema whose rows have the given lengths; rows and '
    'seats count from 0, and each row fills from seat 0 upwards. A group is split into blocks of at '
    'most max_block people (at least 1), and each block in turn takes the next seats of one row with '
    'room. Returns (name, row, first seat, people) for each block in order, with row and seat -1 for a '
    'block that finds no room.'
)
RULES = {
    'GAP': (
        'A block leaves 1 seat empty before it if the last block in that row has another name; that seat is '
        'needed for room, but is not counted as free when rows are compared.'
    ),
    'BREAK_UP': (
        'A block of several people that finds no room is replaced by its two halves, the larger first, '
        'which are handled next and may be halved again.'
    ),
    'NEARBY': (
        'Of the rows with room, only those at most 1 away from the row of the latest seated block with the '
        'same name are considered, if there are any; this comes before any other preference.'
    ),
    'NO_SINGLE': (
        'Just before the pick, rows that the block, with any gap before it, would leave with exactly 1 free '
        'seat are set aside, unless none would remain.'
    ),
    'GIVE_UP': (
        'Once a block is reported without room, after any halving, the remaining blocks of that group entry '
        'are reported so too, each as it stands, without trying.'
    ),
    'JOIN': (
        'A block seated in the same row as the entry just before it in the result, with the same name, is '
        'added to that entry, which keeps its first seat and may exceed max_block.'
    ),
}
CHOICES = {
    'EVEN': (
        'On: A group is split into the fewest blocks possible, as equal as possible, larger ones first. '
        'Off: A group is split into full blocks followed by one for any rest.'
    ),
    'TIGHTEST': (
        'On: The considered row with the fewest free seats is picked. Off: The considered row with the most '
        'free seats is picked.'
    ),
    'FRONT': (
        'On: A tie between rows goes to the lowest number. Off: A tie between rows goes to the highest '
        'number.'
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
def generate(rng, size):
    names = rng.sample("Ash Bell Cox Day Eng Fox Gray Hill Ito Jay Kim Lee May Ng Orr Poe Qi Roy Sim Tan".split(), size)
    groups = [(name, rng.choice([1, 2, 2, 3, 4, 5, 5, 7])) for name in names]
    count = rng.randint(3, 4)
    length = max(3, sum(people for _, people in groups) // count)
    return dict(groups=groups, rows=[length + rng.choice([-1, 0, 0, 1, 2]) for _ in range(count)], max_block=rng.choice([3, 3, 4]))
