# A model wrote this function with switches, from examples/subjects.txt:131.
SUMMARY = (
    'Shares a budget of memory among components. settings lists (layer, component, amount); they are '
    'applied by layer, and a later setting of a component replaces its claim. Components are then '
    'served one by one, each getting its claim or what is left of the budget. Returns (component, '
    'claim, granted) in the order served.'
)
RULES = {
    'DOUBLE_AT_MOST': 'A setting can raise a component\'s positive claim to at most twice that claim.',
    'SAME_LAYER_ADDS': (
        "A setting in the same layer as that component's previous setting has the current claim added to "
        'its amount, before any cap.'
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
        'A component that would get less than half its claim gets nothing, checked after all other limits.'
    ),
    'THROTTLE': (
        'A component served directly after one that got its whole positive claim gets at most half the '
        'remaining budget, rounded up.'
    ),
}
CHOICES = {
    'HIGH_WINS': (
        'On: Layers are applied in rising order, in input order within a layer. Off: Layers are applied in '
        'falling order, in input order within a layer.'
    ),
    'SMALL_FIRST': (
        'On: Components are served from the smallest claim to the largest. Off: Components are served from '
        'the largest claim to the smallest.'
    ),
    'NAME_TIES': (
        'On: Equal claims are served in order of name. Off: Equal claims are served in the order in which '
        "the components' first settings were applied."
    ),
    'SHOW_EMPTY': (
        'On: Components that are granted 0 are listed too. Off: Components that are granted 0 are left out '
        'of the result at the end.'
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
def generate(rng, size):
    names = rng.sample(["cache", "db", "log", "ui", "net", "jobs"], min(6, 2 + size // 3))
    settings = [(rng.randint(1, 3), rng.choice(names), rng.choice([0, 1, 2, 2, 3, 4, 4, 4, 6, 9])) for _ in range(size)]
    return dict(settings=settings, budget=rng.randint(len(names) + 1, 4 * len(names)))
