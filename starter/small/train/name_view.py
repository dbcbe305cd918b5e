SUMMARY = "Puts an '@' before each name."
RULES = {
    "TITLE": "Each name has a capital.",
    "SKIP_FIRST": "The first name is left out.",
    "SORT": "The names are sorted.",
    "ALL": "'@all' is added at the end.",
    "TUPLE": "It returns a tuple.",
}


def name_view(names):
    tags = ["@" + (name.title() if TITLE else name) for name in names]
    if SKIP_FIRST:
        tags = tags[1:]
    if SORT:
        tags = sorted(tags)
    if ALL:
        tags = tags + ["@all"]
    return tuple(tags) if TUPLE else tags


INPUTS = "`names` is a list of 3 or more lower-case names."
NAMES = "mark pam leo john amy paul mary ned joe eve sam jane bob rose lucy ian".split()
OTHER_NAMES = "dmitri patrick gustav nathan eleanor abigail ingrid carmen rashid jasper tobias olivia".split()


def generate(rng):
    return dict(names=rng.sample(NAMES, rng.choice([3, 3, 4])))


def generate_wide(rng):
    return dict(names=rng.sample(OTHER_NAMES, rng.randint(3, 8)))
