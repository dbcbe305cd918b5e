SUMMARY = "Goes through orders of (customer, amount) with a stock, and returns the (customer, amount) that are sent. An order is sent if the stock has enough."
RULES = {
    "PARTIAL": "An order that is too large gets what is left, unless that is nothing.",
    "ONCE": "A customer who has been served gets nothing more.",
    "MERGE": "Two shipments in a row to one customer become one.",
    "RESTOCK": "After each order that gets nothing for lack of stock, the stock grows by 2.",
}
CHOICES = {
    "FROM_END": "On: The orders are taken from the last to the first. Off: The orders are taken from the first to the last.",
    "KEEP_ONE": "On: One piece of the stock is never sent. Off: All of the stock may be sent.",
}


def ship(orders: list[tuple[str, int]], stock: int) -> list[tuple[str, int]]:
    sent = []
    served = set()
    queue = orders[::-1] if FROM_END else orders
    for customer, amount in queue:
        if ONCE and customer in served:
            continue
        free = stock - 1 if KEEP_ONE else stock
        if PARTIAL and free > 0:
            amount = min(amount, free)
        if amount > free:
            if RESTOCK:
                stock += 2
            continue
        stock -= amount
        served.add(customer)
        if MERGE and sent and sent[-1][0] == customer:
            sent[-1] = (customer, sent[-1][1] + amount)
        else:
            sent.append((customer, amount))
    return sent


def generate(rng, size):
    orders = [(rng.choice(["ann", "bo", "cy"]), rng.randint(1, 5)) for _ in range(size)]
    return dict(orders=orders, stock=rng.randint(1, 3 * size))


INPUTS = "`orders` is a non-empty list of pairs of a name and a positive number, and `stock` is positive."


def generate_wide(rng, size):
    names = rng.sample(["dora", "emil", "fay", "gustav", "hana", "ivo"], 3)
    orders = [(rng.choice(names), rng.randint(1, 30)) for _ in range(size)]
    return dict(orders=orders, stock=rng.randint(1, 20 * size))
