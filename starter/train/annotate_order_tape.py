# A model wrote this function with switches, from examples/subjects.txt:54.
SUMMARY = (
    "Rewrites `tape`, a text of space-separated words, word by word. An order is 'b' (buy) or 's' (sell), "
    "a quantity, '@' and a price, such as b3@10; other words are copied. An order's quantity is first cut "
    'to at most twice `band`. The order trades with the waiting orders of the other side whose price it '
    'meets or beats, best price first (lowest sell, highest buy). Each trade is for as much as both have '
    'left. Normally the order trades for as long as it can, and any rest waits. Each order is written as '
    "given, then '/quantity@price' for each trade it makes on arrival, then a mark if a rest goes on to "
    'wait. Returns the words joined by single spaces.'
)
RULES = {
    'REPLACE': (
        'Before it trades, an arriving order cancels all waiting orders of its own side at its own price.'
    ),
    'TWO_TRADES': 'An arriving order makes at most 2 trades. If it makes 2, any rest is cancelled.',
    'ODD_LOT': 'A waiting order that a trade leaves with a quantity of exactly 1 is cancelled.',
    'BAND': (
        'An arriving order stops trading if the next waiting order that it would trade with has a price more '
        'than `band` away from the price of the latest trade, and its rest is cancelled. The latest trade may '
        'be its own. Before the first trade of the tape, no order is stopped.'
    ),
    'REQUEUE': (
        'A waiting order that trades and still waits afterwards counts as if it had just arrived, wherever '
        'the age of waiting orders matters.'
    ),
    'BELL': 'A word that is no order cancels the oldest waiting order of either side, if there is one.',
}
CHOICES = {
    'OLDEST': (
        'On: Of waiting orders at the same price the oldest trades first. Off: Of waiting orders at the same '
        'price the newest trades first.'
    ),
    'RESTING_PRICE': (
        "On: A trade is made at the waiting order's price. Off: A trade is made at the arriving order's "
        'price.'
    ),
    'SHOW_REST': (
        "On: The mark for a rest that goes on to wait is '+' followed by the quantity of that rest. Off: The "
        "mark for a rest that goes on to wait is just '+'."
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
INPUTS = (
    '`tape` is a non-empty text of words with single spaces between them, each either a word of '
    "lower-case letters or an order such as b3@10 ('b' or 's', a whole quantity of at least 1, '@' and a "
    'whole price of at least 1), and `band` is a whole number of at least 1.'
)


def generate(rng, size):
    band = rng.choice([2, 2, 3])
    words = []
    while len(words) < size:
        side, other = rng.sample("bs", 2)
        prices = [10, 10, 11, 14, 14] if side == "b" else [7, 10, 10, 10, 11]
        order = f"{side}{rng.choice([1, 1, 2, 2, 3, 4, 4, 2 * band, 2 * band + 1])}@{rng.choice(prices)}"
        if rng.random() < (0.1 if words else 0.4):
            words += [f"{side}{rng.randint(3, 5)}@10", f"{side}2@{rng.choice(prices)}", f"{other}1@10"]
            words += rng.choice([[], ["bell"]]) + [f"{other}{rng.randint(3, 5)}@10"]
        else:
            words.append(rng.choice(["bell", "news"]) if rng.random() < 0.1 else order)
    return dict(tape=" ".join(words[:size]), band=band)


def generate_wide(rng, size):
    band = rng.choice([1, 2, 4, 5, 8, 12, 25, 50])
    middle = 2 * band + rng.choice([1, 5, 20, 95, 480])
    steps = [0, 0, 0, 1, rng.randint(1, band), band, band + 1, 2 * band, -1]
    lot = rng.randint(2, band + 1)
    notes = rng.sample(["open", "halt", "close", "auction", "resume", "lunch", "sale", "break", "correction"], 2)
    words = []
    for _ in range(size):
        side = rng.choice("bs")
        price = middle + rng.choice(steps) * (1 if side == "b" else -1)
        large = rng.randint(2 * band, 3 * band)
        quantity = rng.choice([1, lot - 1, lot, lot, lot + 1, rng.randint(1, 2 * band), large])
        words.append(rng.choice(notes) if rng.random() < 0.1 else f"{side}{quantity}@{price}")
    return dict(tape=" ".join(words), band=band)
