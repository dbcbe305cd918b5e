SUMMARY = "Replaces each value by its length."
RULES = {
    "TITLE": "Each name begins with a capital.",
    "LISTS": "Each of these lengths stands in a list.",
    "SIZE": "The key 'size' gets the length of `owners`.",
    "OTHER": "The key 'other' gets None.",
    "PAIRS": "It returns a list of the pairs.",
}


def owner_view(owners):
    result = {
        (name.title() if TITLE else name): ([len(thing)] if LISTS else len(thing)) for name, thing in owners.items()
    }
    if SIZE:
        result["size"] = len(owners)
    if OTHER:
        result["other"] = None
    return list(result.items()) if PAIRS else result


INPUTS = "`owners` is a dict from 2 or more lower-case names to different lower-case words."
NAMES = "paul ray dan ian max jane bob rose tom fred ned john kim lucy mary mark".split()
OTHER_NAMES = "patrick abigail carmen sophie lorenzo gustav hannah miriam nathan jasper farid ingrid".split()
NOUNS = "hat cup cake lamp fan egg duck book bed van note ship desk bag cat pig dog door".split()
OTHER_NOUNS = "engine walnut violin needle ribbon blanket kettle rabbit helmet kitten saddle mirror".split()


def generate(rng):
    return dict(owners=dict(zip(rng.sample(NAMES, rng.choice([2, 2, 3])), rng.sample(NOUNS, 3))))


def generate_wide(rng):
    return dict(owners=dict(zip(rng.sample(OTHER_NAMES, rng.randint(2, 6)), rng.sample(OTHER_NOUNS, 6))))
