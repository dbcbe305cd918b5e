# A model wrote this function with switches, from examples/subjects.txt:90.
SUMMARY = (
    'Prices a campsite stay night by night. rates has one row per night, with the rate of each pitch, '
    'numbered from 0; a pitch whose rate is 0 or missing is booked. Each night the guest takes the open '
    'pitch with the lowest price, which is its rate plus move_fee if the guest has a current pitch and '
    'this is another one. The pitch taken becomes the current pitch; at first there is none. Returns '
    '(pitch, price) for each night, or None for a night with no open pitch.'
)
RULES = {
    'RATE_LOCK': (
        'If the current pitch is open, its rate is capped at the price of the latest night that had a '
        "pitch, move fee and discount included; this comes before tonight's discount."
    ),
    'LOYALTY': (
        'A pitch on which the guest spent both of the 2 nights directly before costs 1 less, but never '
        'below 0.'
    ),
    'FORCED_FREE': 'No move fee is charged on a night on which the current pitch is booked.',
    'RISING_FEE': (
        'Each change from a current pitch to another one, charged or not, raises the move fee by 1 for all '
        'later nights.'
    ),
    'LOOK_AHEAD': (
        'Only pitches that are also open on the next night are considered, if there is a next night and '
        'there are any.'
    ),
    'NO_RETURN': (
        'Pitches that the guest has ever left by a change from a current pitch are not considered, unless '
        'no others are left after any other narrowing; the current pitch is never excluded by this.'
    ),
}
CHOICES = {
    'PER_STEP': (
        'On: The move fee is charged once for each step between the two pitch numbers. Off: The move fee is '
        'charged once per move.'
    ),
    'LOW_TIES': (
        'On: A tie that remains at the end goes to the lowest pitch number. Off: A tie that remains at the '
        'end goes to the highest pitch number.'
    ),
    'STAY_TIES': (
        'On: At equal price the current pitch wins. Off: At equal price the current pitch has no advantage.'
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
def generate(rng, size):
    width = rng.randint(3, 4)
    rates = []
    for _ in range(size):
        if rng.random() < 0.12:
            rates.append([0] * width)
        else:
            rates.append([rng.choice([0, 0, 3, 4, 4, 5, 5, 6, 7]) for _ in range(width)])
    return {"rates": rates, "move_fee": rng.choice([1, 1, 2])}
