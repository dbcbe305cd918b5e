# A model wrote this function with switches, from examples/subjects.txt:131.
SUMMARY = (
    'Shares a `budget` of memory among components. `settings` lists (layer, component, amount), and the '
    "settings are applied layer by layer. A setting normally makes its amount the component's claim, "
    'replacing any earlier claim. The components are then served one by one. Each is normally granted its '
    'claim, or what is left of the budget if that is less. Returns (component, claim, granted) for the '
    'components that are listed, in the order served.'
)
RULES = {
    'DOUBLE_AT_MOST': "A setting can raise a component's positive claim to at most twice that claim.",
    'SAME_LAYER_ADDS': (
        "A setting in the same layer as its component's previous setting has the component's current claim "
        'added to its amount, before any other rule limits that amount.'
    ),
    'FINAL_ZERO': (
        "Once a setting has left a component's claim at 0, all its settings applied later, also in the same "
        'layer, are ignored entirely.'
    ),
    'RESERVE': (
        'A component must leave 1 of the budget for each component with a positive claim that is served '
        'after it, getting 0 if that leaves it nothing.'
    ),
    'HALF_OR_NONE': (
        'A component that would get less than half its claim gets nothing. This is checked after any other '
        'rule has limited what it gets.'
    ),
    'THROTTLE': (
        'A component served directly after one that got its whole positive claim gets at most half the '
        'remaining budget, rounded up.'
    ),
}
CHOICES = {
    'HIGH_WINS': (
        'On: Layers are applied in rising order, and the settings within a layer in the given order. Off: '
        'Layers are applied in falling order, and the settings within a layer in the given order.'
    ),
    'SMALL_FIRST': (
        'On: Components are served from the smallest claim to the largest. Off: Components are served from '
        'the largest claim to the smallest.'
    ),
    'NAME_TIES': (
        'On: Components with equal claims are served in alphabetical order. Off: Components with equal '
        'claims are served in the order in which their first settings were applied.'
    ),
    'SHOW_EMPTY': (
        'On: Every component is listed, even one that is granted 0. Off: Components that are granted 0 are '
        'left out of the finished result.'
    ),
}

def share_layered_budget(settings: list[tuple[int, str, int]], budget: int) -> list[tuple[str, int, int]]:
    claims = {}
    if SAME_LAYER_ADDS:
        layers = {}
    for layer, name, amount in sorted(settings, key=lambda setting: setting[0] if HIGH_WINS else -setting[0]):
        if FINAL_ZERO:
            if claims.get(name) == 0:
                continue
        if SAME_LAYER_ADDS:
            if layers.get(name) == layer:
                amount += claims[name]
            layers[name] = layer
        if DOUBLE_AT_MOST:
            if claims.get(name, 0) > 0:
                amount = min(amount, 2 * claims[name])
        claims[name] = amount
    order = sorted(sorted(claims) if NAME_TIES else claims, key=lambda name: claims[name] if SMALL_FIRST else -claims[name])
    grants = []
    for name in order:
        granted = min(claims[name], budget)
        if RESERVE:
            granted = max(0, min(granted, budget - sum(claims[other] > 0 for other in order[len(grants) + 1:])))
        if THROTTLE:
            if grants and grants[-1][1] == grants[-1][2] > 0:
                granted = min(granted, (budget + 1) // 2)
        if HALF_OR_NONE:
            if 2 * granted < claims[name]:
                granted = 0
        budget -= granted
        grants.append((name, claims[name], granted))
    return grants if SHOW_EMPTY else [grant for grant in grants if grant[2] > 0]


# The generator of its calls.
INPUTS = (
    '`settings` is a non-empty, unsorted list of triples of a layer, a lower-case word and an amount, any of '
    'which may repeat, where layers and amounts are whole numbers of at least 0, and `budget` is a whole '
    'number of at least 1.'
)


def generate(rng, size):
    names = rng.sample(["cache", "db", "log", "ui", "net", "jobs"], min(6, 2 + size // 3))
    amounts = [0, 1, 2, 2, 3, 4, 4, 4, 6, 9]
    settings = [(rng.randint(1, 3), rng.choice(names), rng.choice(amounts)) for _ in range(size)]
    return dict(settings=settings, budget=rng.randint(len(names) + 1, 4 * len(names)))


def generate_wide(rng, size):
    pool = ["search", "mail", "renderer", "queue", "audio", "thumbnails", "auth", "backup", "metrics", "proxy"]
    names = rng.sample(pool, min(10, rng.randint(1, 3) + size // 4))
    layers = rng.sample([0, 1, 2, 4, 5, 7, 10, 20, 50], rng.randint(1, 6))
    unit = rng.choice([1, 1, 3, 5, 16, 64, 100])
    amounts = [unit * share for share in (0, 1, 2, 2, 3, 4, 4, 4, 6, 9)] + [rng.randint(1, 12 * unit)]
    settings = [(rng.choice(layers), rng.choice(names), rng.choice(amounts)) for _ in range(size)]
    budget = unit * rng.randint(1, 5 * len(names)) + rng.choice([0, 0, 1])
    if rng.random() < 0.06:
        budget = rng.randint(1, 2)
    return dict(settings=settings, budget=budget)
