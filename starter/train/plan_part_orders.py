# A model wrote this function with switches, from examples/subjects.txt:181.
SUMMARY = (
    'Plans the purchases for `builds` (product, day), which are handled one by one. `bom` maps a product to '
    "its parts (part, quantity). Each part, in listed order, is a need on the build's day, and is not "
    'broken down further. A product not in `bom` needs 1 of itself. A need normally joins an existing order '
    "of its part whose first day is not after the need's day, if it is within the window of `window` days "
    'from that first day. Joining adds its quantity. Otherwise the need normally opens a new order with its '
    'own day as the first day. Returns the orders as (part, first day, latest day of its needs, quantity).'
)
RULES = {
    'SPARE': (
        "A new order buys 1 extra, which becomes its part's only spare. Before any order is sought, a need "
        "of exactly 1 uses up its part's spare and touches no order. The need may come however late, but "
        'not before the current first day of the order that bought the spare.'
    ),
    'SLIDE': (
        "The window is measured from an order's latest day, not from its first day. A need from the first "
        'day up to the day before the latest day is always within the window.'
    ),
    'PULL': (
        'A need that finds no order to join joins one of its part whose first day is exactly 1 day later, '
        "unless another rule bars that order from taking needs. That order's first day becomes the need's "
        'day.'
    ),
    'RIDE_ALONG': (
        "A new order's first day is the day before its need's day, if an order of another part has that "
        'earlier day as its first day.'
    ),
    'CLOSE': 'An order that has been joined 2 times since it was opened takes no further needs.',
}
CHOICES = {
    'INCLUSIVE': (
        'On: A distance of up to and including `window` days is within the window. Off: Only a distance '
        'below `window` days is within the window.'
    ),
    'NEWEST': (
        'On: Of several orders that a need could join, it joins the one opened last. Off: Of several orders '
        'that a need could join, it joins the one opened first.'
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
INPUTS = (
    '`builds` is a non-empty list, in any order, of pairs of a lower-case word and a whole day of at least '
    '1; `bom` is a non-empty dict, which may lack a built product, from lower-case words to non-empty lists '
    'of pairs of a lower-case word, unique in its list, and a whole number of at least 1; `window` is a '
    'whole number of at least 0.'
)


def generate(rng, size):
    bom = {
        "desk": [("leg", rng.randint(2, 4)), ("top", 1)],
        "stool": [("leg", rng.randint(1, 3))],
        "shelf": [("top", rng.randint(1, 2))],
    }
    products = ["desk", "desk", "stool", "stool", "shelf", "leg"]
    builds = [(rng.choice(products), rng.randint(1, 4 + size // 3)) for _ in range(size)]
    return {"builds": builds, "bom": bom, "window": rng.randint(2, 3)}


def generate_wide(rng, size):
    products = ["wardrobe", "bench", "cabinet", "bed", "bookcase", "trolley", "chair", "sideboard"]
    products = rng.sample(products, rng.randint(1, 5))
    parts = rng.sample(["screw", "hinge", "panel", "dowel", "bracket", "wheel", "handle", "rail", "drawer"], 5)
    bom = {}
    for product in products:
        needed = rng.sample(parts, rng.randint(1, 4))
        bom[product] = [(part, rng.choice([1, 1, 1, 2, 4, rng.randint(3, 24)])) for part in needed]
    if "drawer" in parts:
        bom["drawer"] = [("panel", 5), ("handle", 1)]
    window = rng.choice([0, 1, 2, 3, 4, 5, 7, 10, 14])
    start = rng.choice([1, 1, 10, rng.randint(20, 300)])
    days = [start + rng.randint(0, 3 + 2 * window) for _ in range(2 + size // 4)]
    names = list(bom) * 3 + parts[:1]
    builds = [(rng.choice(names), rng.choice(days) + rng.choice([0, 0, 1, window])) for _ in range(size)]
    return {"builds": builds, "bom": bom, "window": window}
