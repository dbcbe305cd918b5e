# A model wrote this function with switches, from examples/subjects.txt:195.
SUMMARY = (
    "Fills a florist's table of `orders`, in which each row is a bouquet and each column the stems wanted of "
    'one flower. `stock` gives the stems in stock for each column. Bouquets are handled one by one, and '
    'their cells from left to right. A cell normally asks for its number, cut to `limit`, and gets that from '
    "its column's stock if enough stems are available. Returns a table in the layout of `orders`, with a "
    'number for each cell that tells how it was filled, and the stock left.'
)
RULES = {
    'MAKE_UP': (
        'The stems that a cell asked for, after the cut to `limit`, but did not get are added to the number '
        "of the very next cell of that bouquet, before that is cut to `limit`. If the next cell's number is "
        '0, they are forgotten.'
    ),
    'OWED': (
        '`limit` is 1 higher for a cell if the bouquet handled just before ended up with fewer stems of that '
        'flower than its number in `orders`.'
    ),
    'DISPLAY': 'The last stem of a flower is not available, except to the bouquet handled last.',
    'LAST_STEM': (
        'A cell that gets stems and leaves exactly 1 available stem of its flower takes that stem too, '
        'regardless of `limit`. The extra stem does not change what the next cell asks for.'
    ),
    'ODD': (
        'If a bouquet has an even number of stems above 0 once all its cells are handled, one stem goes back '
        'to stock. It comes from the cell that got the most, the leftmost on a tie.'
    ),
    'TOO_THIN': (
        'As the last step for a bouquet, if it has fewer stems than half the total of its row in `orders`, '
        'all its stems go back to stock.'
    ),
}
CHOICES = {
    'PARTIAL': (
        'On: A cell that asks for more than is available gets what is available. Off: A cell that asks for '
        'more than is available gets nothing.'
    ),
    'SMALL_FIRST': (
        'On: Bouquets are handled by rising total of their row in `orders`, and their place in the table '
        'only breaks ties. Off: Bouquets are handled by their place in the table alone, whatever their '
        'totals.'
    ),
    'FROM_BOTTOM': (
        'On: Where their place in the table decides the order, bouquets are handled from the last row to the '
        'first. Off: Where their place in the table decides the order, bouquets are handled from the first '
        'row to the last.'
    ),
    'SHOW_MISSING': (
        'On: Each cell of the result shows its number in `orders` minus the stems it finally got, which may '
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
INPUTS = (
    '`orders` is a non-empty list of rows, each as long as the non-empty list `stock`, with whole numbers of '
    'at least 0 in both, and `limit` is a whole number of at least 1.'
)


def generate(rng, size):
    flowers = rng.choice([2, 3, 3])
    orders = [[rng.choice([0, 1, 1, 2, 2, 3, 4, 5]) for _ in range(flowers)] for _ in range(size)]
    stock = [rng.randint(size, 2 * size + 3) for _ in range(flowers)]
    return dict(orders=orders, stock=stock, limit=rng.choice([3, 3, 4]))


def generate_wide(rng, size):
    flowers = rng.choice([1, 2, 3, 4, 4, 5, 6, 7])
    limit = rng.choice([1, 2, 3, 5, 6, 8, 12, 20])
    orders = []
    for _ in range(size):
        orders.append([rng.choice([0, *rng.choices(range(1, limit * 3 // 2 + 2), k=5)]) for _ in range(flowers)])
    stock = []
    for column in zip(*orders):
        need = sum(min(wanted, limit) for wanted in column)
        stock.append(0 if rng.random() < 0.05 else rng.choice([need + 1, rng.randint(need // 3, need + limit)]))
    return dict(orders=orders, stock=stock, limit=limit)
