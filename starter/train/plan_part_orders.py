# A model wrote this function with switches, from examples/subjects.txt:181.
SUMMARY = (
    'Plans the purchases for builds (product, day). bom maps a product to its parts (part, quantity), '
    'which are handled in listed order; a product not in bom needs 1 of itself. Builds are handled one '
    "by one. Each need joins an existing order of its part whose first day is not after the need's day "
    'and is within window days of it, or else opens a new order at the end of the list. Returns the '
    'orders (part, first day, latest day of its needs, quantity).'
)
RULES = {
    'SPARE': (
        "A new order buys 1 extra, which becomes that part's only spare. Before any order is sought, a need "
        "of exactly 1 on or after that order's current first day uses up the spare, however late, and "
        'touches no order.'
    ),
    'SLIDE': (
        "The window is measured from an order's latest day instead of its first day; needs before that "
        'latest day are always within it.'
    ),
    'PULL': (
        'A need that finds no order may join an order of its part that still takes needs and whose first '
        "day is exactly 1 later; that order's first day becomes the need's day."
    ),
    'RIDE_ALONG': 'A new order starts 1 day before its need if an order of another part has that first day.',
    'CLOSE': 'An order that has been joined 2 times takes no further needs.',
}
CHOICES = {
    'INCLUSIVE': (
        'On: A distance of exactly window days is within the window. Off: Only a distance below window days '
        'is within it.'
    ),
    'NEWEST': (
        'On: Of several possible orders, the one opened last is joined. Off: Of several possible orders, '
        'the one opened first is joined.'
    ),
    'BY_PRODUCT': (
        'On: Builds are handled sorted by product, in input order on ties. Off: Builds are handled in input '
        'order.'
    ),
    'SORT_RESULT': (
        'On: The orders are returned by first day, in opening order on ties. Off: The orders are returned '
        'in opening order.'
    ),
}
FIXED = {'BULK': False}

def plan_part_orders(builds: list[tuple[str, int]], bom: dict[str, list[tuple[str, int]]], window: int) -> list[tuple[str, int, int, int]]:
    orders = []
    if SPARE:
        spares = {}
    if CLOSE:
        joins = []
    for product, day in (sorted(builds, key=lambda build: build[0]) if BY_PRODUCT else builds):
        for part, quantity in bom.get(product, [(product, 1)]):
            if SPARE:
                if quantity == 1 and part in spares and orders[spares[part]][1] <= day:
                    del spares[part]
                    continue
            own = [i for i, order in enumerate(orders) if order[0] == part]
            if CLOSE:
                own = [i for i in own if joins.count(i) < 2]
            gaps = {i: day - (orders[i][2] if SLIDE else orders[i][1]) for i in own if orders[i][1] <= day}
            options = [i for i, gap in gaps.items() if (gap <= window if INCLUSIVE else gap < window)]
            if PULL:
                options = options or [i for i in own if orders[i][1] == day + 1]
            if options:
                chosen = options[-1] if NEWEST else options[0]
                _, first, last, total = orders[chosen]
                if PULL:
                    first = min(first, day)
                if BULK:
                    if quantity > 1:
                        quantity -= 1
                if CLOSE:
                    joins.append(chosen)
                orders[chosen] = (part, first, max(last, day), total + quantity)
                continue
            first = day
            if RIDE_ALONG:
                if any(order[0] != part and order[1] == day - 1 for order in orders):
                    first -= 1
            if SPARE:
                quantity += 1
                spares[part] = len(orders)
            orders.append((part, first, day, quantity))
    return sorted(orders, key=lambda order: order[1]) if SORT_RESULT else orders


# The generator of its calls.
def generate(rng, size):
    bom = {"desk": [("leg", rng.randint(2, 4)), ("top", 1)], "stool": [("leg", rng.randint(1, 3))], "shelf": [("top", rng.randint(1, 2))]}
    builds = [(rng.choice(["desk", "desk", "stool", "stool", "shelf", "leg"]), rng.randint(1, 4 + size // 3)) for _ in range(size)]
    return {"builds": builds, "bom": bom, "window": rng.randint(2, 3)}
