# A model wrote this function with switches, from examples/subjects.txt:112.
SUMMARY = (
    "Runs a coffee shop's stamp cards over `visits` (customer, action). Every card starts with 0 stamps. "
    "A 'buy' normally earns 1 stamp. The cost of a free drink is normally `price` stamps. Unless a rule "
    "says otherwise, a 'claim' is accepted if the card has at least the cost, and refused if not. An "
    'accepted claim is paid for with stamps from the card. Returns (customer, outcome, stamps on the '
    "card) for each visit. The outcome is 'paid' for a buy, 'free' for an accepted claim and 'refused' "
    'for a refused one.'
)
RULES = {
    'STREAK': "A buy earns 1 extra stamp if the same customer's 2 latest visits before it were both buys.",
    'ADVANCE': (
        'Once per customer, a claim that is exactly 1 stamp short is accepted and leaves the card at 0. A '
        'claim that another rule refuses stays refused and does not use up this chance.'
    ),
    'RISING': 'The cost of a free drink is 1 higher for each claim of that customer accepted so far.',
    'NO_TWO': (
        'A claim is always refused if the visit directly before it, by any customer, was an accepted claim.'
    ),
    'CONSOLE': (
        "A buy earns 1 extra stamp if the same customer's latest visit before it was a refused claim."
    ),
    'SPILL': (
        "If another customer has visited before, a buy does not raise the buyer's card above `price` stamps. "
        'The earned stamps that do not fit, any extra ones included, go to the other customer who visited '
        'most recently, even if that takes their card above `price`. Stamps already on a card stay there.'
    ),
}
CHOICES = {
    'KEEP_REST': (
        'On: Stamps beyond the cost stay on the card after an accepted claim. Off: An accepted claim empties '
        'the card.'
    ),
    'REFUSED_STAMP': (
        "On: A refused claim earns exactly 1 stamp for the customer's own card, but does not count as a buy. "
        'Off: A refused claim earns nothing.'
    ),
    'SHOW_BEFORE': (
        'On: The result shows the stamps on the card before each visit. Off: The result shows the stamps on '
        'the card after each visit.'
    ),
    'IGNORE_CASE': (
        "On: Customers' names are put in lower case before anything else. Off: Customers' names keep their "
        'case, and case matters.'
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
INPUTS = (
    "`visits` is a non-empty list of pairs of a name, made of letters in any case, and 'buy' or 'claim', and `price` "
    'is a whole number of at least 1.'
)


def generate(rng, size):
    visits = []
    for i in range(size):
        customer = rng.choice(["ann", "ann", "bob"])
        if rng.random() < 0.08:
            customer = customer.title()
        visits.append((customer, "claim" if rng.random() < (0.2 if i < size // 2 else 0.55) else "buy"))
    return {"visits": visits, "price": rng.choice([2, 2, 3])}


def generate_wide(rng, size):
    names = rng.sample(["maria", "tom", "yusuf", "li", "christopher", "eve", "noor", "pavel", "zoe"], rng.randint(1, 4))
    visits = []
    for _ in range(size):
        customer = rng.choice(names + names[:1] * 2)
        customer = rng.choice([customer] * 8 + [customer.title(), customer.upper()])
        after_claim = visits and visits[-1][1] == "claim"
        chance = 0.1 if len(visits) < size // 2 else 0.55 if after_claim else 0.35
        visits.append((customer, "claim" if rng.random() < chance else "buy"))
    return {"visits": visits, "price": rng.choice([1, 2, 3, 4, 4, 5, 6, 8, 10])}
