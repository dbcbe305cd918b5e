SUMMARY = "Returns the part before the '='."
RULES = {
    "VALUE": "It takes the part after it instead.",
    "BACKUP": "'_old' is added to the part.",
    "UPPER": "It is in upper case.",
    "HASH": "A '#' is put in front.",
    "BRACKETS": "It is put in brackets.",
}


def setting_tag(setting):
    part = setting.split("=")[1 if VALUE else 0]
    if BACKUP:
        part = part + "_old"
    if UPPER:
        part = part.upper()
    if HASH:
        part = "#" + part
    return "[" + part + "]" if BRACKETS else part


INPUTS = "`setting` is two lower-case words with '=' between them."
VALUES = "auto none old new basic plain dark light default custom main large small simple normal full".split()
OTHER_VALUES = "standard automatic inherited classic modern minimal extended unknown".split()


def generate(rng):
    return dict(setting=rng.choice("mode color theme size font style level type".split()) + "=" + rng.choice(VALUES))


def generate_wide(rng):
    return dict(setting=rng.choice("language encoding layout icon profile".split()) + "=" + rng.choice(OTHER_VALUES))
