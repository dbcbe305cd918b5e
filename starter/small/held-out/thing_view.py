SUMMARY = "Lists the values."
RULES = {
    "UPPER": "They are in upper case.",
    "SKIP_FIRST": "The first value is left out.",
    "REVERSE": "The order is reversed.",
    "TWICE": "The list comes twice.",
    "JOIN": "They are joined by '-'.",
}


def thing_view(owners):
    things = [thing.upper() for thing in owners.values()] if UPPER else list(owners.values())
    if SKIP_FIRST:
        things = things[1:]
    if REVERSE:
        things = things[::-1]
    if TWICE:
        things = things * 2
    return "-".join(things) if JOIN else things


INPUTS = "`owners` is a dict from 2 or more lower-case names to different lower-case words."
NAMES = "john jane eve sam paul kim max ian ben ned mary rose joe amy lucy dan".split()
OTHER_NAMES = "abigail hannah farid ursula lorenzo ingrid miriam rashid olivia eleanor nathan patrick".split()
NOUNS = "tree map pen hat car ship dog bed bag duck cat key egg van game door book note".split()
OTHER_NOUNS = "umbrella blanket needle hammer jacket rabbit biscuit violin engine kitten pencil ribbon".split()


def generate(rng):
    return dict(owners=dict(zip(rng.sample(NAMES, rng.choice([2, 2, 3])), rng.sample(NOUNS, 3))))


def generate_wide(rng):
    return dict(owners=dict(zip(rng.sample(OTHER_NAMES, rng.randint(2, 6)), rng.sample(OTHER_NOUNS, 6))))
