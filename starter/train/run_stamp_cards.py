# A model wrote this function with switches, from examples/subjects.txt:112.
SUMMARY = (
    "Runs a coffee shop's stamp cards over visits (customer, action). Every card starts with 0 stamps. "
    "A 'buy' earns 1 stamp. A 'claim' is accepted if the card has at least the cost of a free drink, "
    'which is price, and then the cost is taken off the card; otherwise it is refused. Returns '
    "(customer, outcome, stamps on the card) for each visit, where the outcome is 'paid' for a buy, "
    "'free' for an accepted claim and 'refused' for a refused one."
)
RULES = {
    'STREAK': 'A buy earns 1 extra stamp if the same customer\'s 2 latest visits before it were both buys.',
    'ADVANCE': (
        'Once per customer, a claim that is exactly 1 stamp short and is not barred otherwise is accepted, '
        'and leaves the card at 0.'
    ),
    'RISING': 'A customer\'s cost is 1 higher for each claim of theirs accepted so far.',
    'NO_TWO': (
        'A claim is barred, and so refused, if the visit directly before it, by any customer, was an '
        'accepted claim.'
    ),
    'CONSOLE': (
        "A buy earns 1 extra stamp if the same customer's latest visit before it was a refused claim."
    ),
    'SPILL': (
        'Of the stamps that a buy earns, extras included, those that would lie above price on the card go '
        'instead to the most recent other customer to have visited, if there is one; stamps already on the '
        'card stay, and spilled stamps do not move on.'
    ),
}
CHOICES = {
    'KEEP_REST': (
        'On: Stamps beyond the cost stay on the card after an accepted claim. Off: An accepted claim '
        'empties the card.'
    ),
    'REFUSED_STAMP': (
        'On: A refused claim earns exactly 1 stamp for its own card, as the drink is paid for, but is still '
        'no buy. Off: A refused claim earns nothing.'
    ),
    'SHOW_BEFORE': (
        'On: The stamps shown are those before the visit. Off: The stamps shown are those after the visit.'
    ),
    'IGNORE_CASE': (
        'On: Customers are put in lower case before anything else. Off: Customers keep their case, and case '
        'matters.'
    ),
}

from typing import Literal


def run_stamp_cards(visits: list[tuple[str, Literal["buy", "claim"]]], price: int) -> list[tuple[str, str, int]]:
    cards = {}
    log = []
    if ADVANCE:
        advanced = set()
    for customer, action in visits:
        if IGNORE_CASE:
            customer = customer.lower()
        before = stamps = cards.get(customer, 0)
        if action == "buy":
            outcome = "paid"
            stamps += 1
            if STREAK:
                if [result for who, result, _ in log if who == customer][-2:] == ["paid", "paid"]:
                    stamps += 1
            if CONSOLE:
                if [result for who, result, _ in log if who == customer][-1:] == ["refused"]:
                    stamps += 1
            if SPILL:
                others = [who for who, _, _ in log if who != customer]
                extra = stamps - max(before, price)
                if others and extra > 0:
                    cards[others[-1]] += extra
                    stamps -= extra
        else:
            cost = price
            if RISING:
                cost += sum(who == customer and result == "free" for who, result, _ in log)
            accepted = stamps >= cost
            if ADVANCE:
                if stamps == cost - 1 and customer not in advanced:
                    accepted = True
            if NO_TWO:
                if log and log[-1][1] == "free":
                    accepted = False
            if accepted:
                outcome = "free"
                if ADVANCE:
                    if stamps < cost:
                        advanced.add(customer)
                        stamps = cost
                stamps = stamps - cost if KEEP_REST else 0
            else:
                outcome = "refused"
                if REFUSED_STAMP:
                    stamps += 1
        cards[customer] = stamps
        log.append((customer, outcome, before if SHOW_BEFORE else stamps))
    return log


# The generator of its calls.
def generate(rng, size):
    visits = []
    for i in range(size):
        customer = rng.choice(["al", "al", "bo"])
        if rng.random() < 0.08:
            customer = customer.title()
        visits.append((customer, "claim" if rng.random() < (0.2 if i < size // 2 else 0.55) else "buy"))
    return {"visits": visits, "price": rng.choice([2, 2, 3])}
