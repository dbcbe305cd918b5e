# A model wrote this function with switches, from examples/subjects.txt:54.
SUMMARY = (
    "Rewrites a tape of space-separated orders word by word. An order is 'b' (buy) or 's' (sell), a "
    "quantity, '@' and a price, such as b3@10; other words are copied. An order's quantity is cut to "
    'twice band before it trades. It trades with waiting orders of the other side whose price it meets '
    'or beats, best price first (lowest sell, highest buy), each time as much as both have left, and '
    "any rest waits. Each order is written as given, followed by '/quantity@price' for each of its "
    "trades, and the words are joined by single spaces. An order's quantity is cut to twice band before "
    'it trades, though it is written as given.'
)
RULES = {
    'REPLACE': 'An order first cancels all waiting orders of its own side at its own price.',
    'TWO_TRADES': 'An order makes at most 2 trades, and if it makes 2, any rest is cancelled.',
    'ODD_LOT': 'A waiting order that a trade leaves with exactly 1 is cancelled.',
    'BAND': (
        'Once any trade has been made, an order stops trading if the price of the next waiting order it '
        'would trade with is more than band away from the price of the latest trade, its own included; its '
        'rest is then cancelled.'
    ),
    'REQUEUE': (
        'A waiting order that has traded and still waits counts as the newest from then on, for ties and '
        'for cancellations.'
    ),
    'BELL': 'A word that is no order cancels the oldest waiting order of either side, if there is one.',
}
CHOICES = {
    'OLDEST': (
        'On: Of waiting orders at the same price the oldest trades first. Off: Of waiting orders at the '
        'same price the newest trades first.'
    ),
    'RESTING_PRICE': (
        "On: A trade is made at the waiting order's price. Off: A trade is made at the arriving order's "
        'price.'
    ),
    'SHOW_REST': (
        "On: An order whose rest goes on to wait has '+' and that rest at its end. Off: An order whose rest "
        "goes on to wait has just '+' at its end."
    ),
}
FIXED = {'CAP': True}

import re


def annotate_order_tape(tape: str, band: int) -> str:
    book = []
    words = []
    if BAND:
        latest = None
    for word in tape.split():
        order = re.fullmatch(r"([bs])([0-9]+)@([0-9]+)", word)
        if not CAP:
            if order and int(order[2]) > 2 * band:
                order = None
        if not order:
            if BELL:
                del book[:1]
            words.append(word)
            continue
        side, quantity, price = order[1], min(int(order[2]), 2 * band), int(order[3])
        sign = 1 if side == "b" else -1
        if REPLACE:
            book = [entry for entry in book if (entry[0], entry[2]) != (side, price)]
        while quantity:
            options = [i for i, entry in enumerate(book) if entry[0] != side and sign * entry[2] <= sign * price]
            if not options:
                book.append([side, quantity, price])
                word += f"+{quantity}" if SHOW_REST else "+"
                break
            index = min(options, key=lambda i: (sign * book[i][2], i if OLDEST else -i))
            entry = book[index]
            paid = entry[2] if RESTING_PRICE else price
            if BAND:
                if latest is not None and abs(entry[2] - latest) > band:
                    break
                latest = paid
            traded = min(quantity, entry[1])
            quantity -= traded
            entry[1] -= traded
            word += f"/{traded}@{paid}"
            if ODD_LOT:
                if entry[1] == 1:
                    entry[1] = 0
            if REQUEUE:
                book.append(book.pop(index))
            book = [waiting for waiting in book if waiting[1]]
            if TWO_TRADES:
                if word.count("/") == 2:
                    break
        words.append(word)
    return " ".join(words)


# The generator of its calls.
def generate(rng, size):
    band = rng.choice([2, 2, 3])
    words = []
    for _ in range(size):
        side = rng.choice("bs")
        price = rng.choice([10, 10, 11, 14, 14] if side == "b" else [7, 10, 10, 10, 11])
        order = f"{side}{rng.choice([1, 1, 2, 2, 3, 4, 4, 2 * band, 2 * band + 1])}@{price}"
        words.append(rng.choice(["bell", "news"]) if rng.random() < 0.1 else order)
    return dict(tape=" ".join(words), band=band)
