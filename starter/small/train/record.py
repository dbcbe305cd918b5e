SUMMARY = "Makes a dict with the keys 'name' and 'age'."
RULES = {
    "TITLE": "The name has a capital.",
    "AS_TEXT": "The age is a text.",
    "ACTIVE": "The key 'active' gets True.",
    "TAGS": "The key 'tags' gets an empty list.",
    "LIST": "It is returned in a list.",
}


def record(name, age):
    entry = {"name": name.title() if TITLE else name, "age": str(age) if AS_TEXT else age}
    if ACTIVE:
        entry["active"] = True
    if TAGS:
        entry["tags"] = []
    return [entry] if LIST else entry


INPUTS = "`name` is a lower-case name, and `age` is a whole number from 1 to 110."
NAMES = "jane ray ben leo fred pam lucy rose ian bob joe max amy sam mary kim".split()
OTHER_NAMES = "ursula sophie ingrid rashid jasper gustav lorenzo katrin miriam tobias patrick abigail".split()


def generate(rng):
    return dict(name=rng.choice(NAMES), age=rng.randint(5, 60))


def generate_wide(rng):
    return dict(name=rng.choice(OTHER_NAMES), age=rng.randint(1, 110))
