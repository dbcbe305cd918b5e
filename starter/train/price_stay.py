# A model wrote this function with switches, from examples/subjects.txt:90.
SUMMARY = (
    'Prices a campsite stay night by night. `rates` has one row per night, with the rate of each pitch, '
    'numbered from 0. A pitch whose rate is 0 or missing is booked, and any other is open. Each night the '
    'guest takes an open pitch, normally the one with the lowest price, and it becomes the current pitch. At '
    "first there is none. A pitch's price is normally its rate, plus a move fee if the guest has a current "
    'pitch and this is another one. The move fee is worked out from `move_fee`. Returns (pitch, price) for '
    'each night, or None for a night with no open pitch.'
)
RULES = {
    'RATE_LOCK': (
        'If the current pitch is open, its rate is capped at the price paid on the latest night that had a '
        'pitch, with any move fee and discount included. Any discount for tonight is taken off after this '
        'cap.'
    ),
    'LOYALTY': (
        'A pitch on which the guest spent both of the 2 nights directly before costs 1 less, but never below '
        '0.'
    ),
    'FORCED_FREE': 'No move fee is charged on a night on which the current pitch is booked.',
    'RISING_FEE': (
        'Each change from a current pitch to another one, charged or not, raises `move_fee` by 1 for all '
        'later nights.'
    ),
    'LOOK_AHEAD': (
        "If any of tonight's open pitches are open on the next night of the stay too, the guest chooses "
        'among those only.'
    ),
    'NO_RETURN': (
        'The guest passes over every pitch that they have ever left by a change from a current pitch to '
        'another, unless it is the current pitch again. This comes after any other rule has ruled out '
        'pitches, and does not apply if it leaves none.'
    ),
}
CHOICES = {
    'PER_STEP': (
        'On: The move fee is `move_fee` times the difference between the old and the new pitch number. Off: '
        'The move fee is `move_fee`, however far the guest moves.'
    ),
    'LOW_TIES': (
        'On: A tie in price that nothing else settles goes to the lowest pitch number. Off: A tie in price '
        'that nothing else settles goes to the highest pitch number.'
    ),
    'STAY_TIES': (
        'On: The current pitch wins a tie in price. Off: The current pitch has no advantage in a tie in '
        'price.'
    ),
    'GAP_RESETS': (
        'On: After a night with no open pitch, the guest has no current pitch. Off: The current pitch is '
        'kept over a night with no open pitch.'
    ),
}

from typing import Optional


def price_stay(rates: list[list[int]], move_fee: int) -> list[Optional[tuple[int, int]]]:
    bill = []
    current = None
    if NO_RETURN:
        left = set()
    for row in rates:
        prices = {pitch: rate for pitch, rate in enumerate(row) if rate > 0}
        if not prices:
            bill.append(None)
            if GAP_RESETS:
                current = None
            continue
        if RATE_LOCK:
            if current in prices:
                prices[current] = min(prices[current], [entry for entry in bill if entry][-1][1])
        if LOYALTY:
            if current in prices and len(bill) >= 2 and all(entry and entry[0] == current for entry in bill[-2:]):
                prices[current] = max(0, prices[current] - 1)
        if (current in prices if FORCED_FREE else current is not None):
            for pitch in prices:
                if pitch != current:
                    prices[pitch] += move_fee * abs(pitch - current) if PER_STEP else move_fee
        options = list(prices)
        if LOOK_AHEAD:
            if len(bill) + 1 < len(rates):
                following = rates[len(bill) + 1]
                options = [pitch for pitch in options if pitch < len(following) and following[pitch] > 0] or options
        if NO_RETURN:
            options = [pitch for pitch in options if pitch == current or pitch not in left] or options
        chosen = min(options, key=lambda pitch: (prices[pitch], pitch if LOW_TIES else -pitch))
        if STAY_TIES:
            if current in options and prices[current] == prices[chosen]:
                chosen = current
        if RISING_FEE:
            if current not in (None, chosen):
                move_fee += 1
        if NO_RETURN:
            if current not in (None, chosen):
                left.add(current)
        current = chosen
        bill.append((chosen, prices[chosen]))
    return bill


# The generator of its calls.
INPUTS = (
    '`rates` is a non-empty list of lists of whole numbers of at least 0, which may differ in length or be '
    'empty, and `move_fee` is a whole number of at least 0.'
)


def generate(rng, size):
    width = rng.randint(3, 4)
    rates = []
    for _ in range(size):
        if rng.random() < 0.12:
            rates.append([0] * width)
        else:
            rates.append([rng.choice([0, 0, 3, 4, 4, 5, 5, 6, 7]) for _ in range(width)])
    return {"rates": rates, "move_fee": rng.choice([1, 1, 2])}


def generate_wide(rng, size):
    width = rng.choice([1, 2, 3, 4, 5, 6, 7, 9])
    base = rng.choice([1, 1, 8, 15, 30, 90])
    move_fee = rng.choice([0, 0, 1, 2, 3, 4, 5, 8, 12])
    spread = rng.choice([3, 2 * move_fee + 2, 3 * move_fee + 3])
    rates = []
    for _ in range(size):
        row = [0 if rng.random() < 0.25 else base + rng.randint(0, spread) for _ in range(width)]
        rates.append(rng.choice([row] * 12 + [[0] * width, row[:-1], row[:rng.randrange(width)]]))
    return {"rates": rates, "move_fee": move_fee}
