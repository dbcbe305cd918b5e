# A model wrote this function with switches, from examples/subjects.txt:195.
SUMMARY = (
    "Fills a florist's table of orders, in which each row is a bouquet and each column the stems wanted "
    'of one flower; stock gives the stems of each column, and all rows are as long as stock. Bouquets '
    'are handled one by one, and their cells from left to right. A cell asks for its number, cut to '
    "limit, and is given that from its column's stock. Returns the table of stems given, in the "
    'original layout, and the stock left.'
)
RULES = {
    'MAKE_UP': (
        'The stems that a cell asked for, after the cut to limit, but did not get are added to the number '
        'of the very next cell of that bouquet, before its cut to limit; if that number is 0 they are '
        'forgotten.'
    ),
    'OWED': (
        "A cell's limit is 1 higher if the bouquet handled just before it finally got fewer stems of that "
        'flower than its given number.'
    ),
    'DISPLAY': 'The last stem of a flower is not available, except to the bouquet handled last.',
    'LAST_STEM': (
        'A cell that is given stems and leaves exactly 1 available stem takes that one too, regardless of '
        'limit; this does not affect what it passes on to the next cell.'
    ),
    'ODD': (
        'If a finished bouquet has an even number of stems above 0, one stem of its largest cell, the '
        'leftmost on a tie, goes back to stock.'
    ),
    'TOO_THIN': (
        'As the last step for a bouquet, if it has fewer than half the stems of its given row, all go back '
        'to stock.'
    ),
}
CHOICES = {
    'PARTIAL': (
        'On: A cell that asks for more than is available gets what is available. Off: A cell that asks for '
        'more than is available gets nothing.'
    ),
    'SMALL_FIRST': (
        'On: Bouquets are handled by rising total of stems wanted, keeping the basic order on ties. Off: '
        'Bouquets are handled in the basic order.'
    ),
    'FROM_BOTTOM': (
        'On: The basic order of bouquets is from the last row to the first. Off: The basic order of '
        'bouquets is from the first row to the last.'
    ),
    'SHOW_MISSING': (
        'On: Each cell of the result shows its number in orders minus the stems it finally got, which may '
        'be negative. Off: Each cell of the result shows the stems it finally got.'
    ),
}

def fill_bouquet_table(orders: list[list[int]], stock: list[int], limit: int) -> tuple[list[list[int]], list[int]]:
    turns = list(range(len(orders)))
    if FROM_BOTTOM:
        turns.reverse()
    if SMALL_FIRST:
        turns.sort(key=lambda row: sum(orders[row]))
    left = list(stock)
    table = [[] for _ in orders]
    if OWED:
        short = [False] * len(stock)
    for row in turns:
        bouquet = table[row]
        if MAKE_UP:
            missing = 0
        for column, wanted in enumerate(orders[row]):
            if MAKE_UP:
                if wanted:
                    wanted += missing
            asked = min(wanted, limit + short[column] if OWED else limit)
            available = left[column]
            if DISPLAY:
                if row != turns[-1]:
                    available = max(0, available - 1)
            given = asked
            if asked > available:
                given = available if PARTIAL else 0
            if MAKE_UP:
                missing = asked - given
            if LAST_STEM:
                if given and available - given == 1:
                    given += 1
            bouquet.append(given)
        if ODD:
            if sum(bouquet) and sum(bouquet) % 2 == 0:
                bouquet[bouquet.index(max(bouquet))] -= 1
        if TOO_THIN:
            if 2 * sum(bouquet) < sum(orders[row]):
                bouquet[:] = [0] * len(bouquet)
        left = [count - given for count, given in zip(left, bouquet)]
        if OWED:
            short = [given < wanted for given, wanted in zip(bouquet, orders[row])]
    if SHOW_MISSING:
        table = [[wanted - given for wanted, given in zip(order, bouquet)] for order, bouquet in zip(orders, table)]
    return table, left


# The generator of its calls.
def generate(rng, size):
    flowers = rng.choice([2, 3, 3])
    orders = [[rng.choice([0, 1, 1, 2, 2, 3, 4, 5]) for _ in range(flowers)] for _ in range(size)]
    return dict(orders=orders, stock=[rng.randint(size, 2 * size + 3) for _ in range(flowers)], limit=rng.choice([3, 3, 4]))
