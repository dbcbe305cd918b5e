# A model wrote this function with switches, from examples/parsing.py:1#22.
SUMMARY = (
    'Compares flag settings (name, text), in order, with the current flags. A text is stripped and put '
    'in lower case, and means True if it is in yes and False if it is in no, yes coming first; any '
    "other text makes the setting 'invalid'. A valid setting is 'new' if the flag is unknown, 'same' if "
    "it has that value, and otherwise 'changed', and the flag then takes the value. Returns (name, "
    'label) for each setting, and the final flags.'
)
RULES = {
    'PREFIX': (
        'A non-empty text that is in neither list has the meaning of the listed words that start with it, '
        'if there are any and they all have the same meaning.'
    ),
    'TOGGLE': (
        "An empty text means the opposite of the flag's value, or True for an unknown flag, whatever the "
        'lists hold.'
    ),
    'INHERIT': (
        'Before a setting that is not skipped is read, its flag, if unknown, becomes known with the value '
        "of the flag named by the part of its name before the last '.', if that is known, even if the "
        'setting turns out invalid.'
    ),
    'CASCADE': (
        "A 'changed' setting also gives its value to all known flags whose names begin with its name and a "
        "'.'."
    ),
    'ONE_CHANGE': (
        "A setting that would be 'changed' is 'invalid' instead, with all the effects of that label, if "
        "that name has had a setting labelled 'changed' before."
    ),
    'DISTRUST': (
        "The next setting of a name after an 'invalid' one is skipped and left out, with no effect."
    ),
}
CHOICES = {
    'FOLD_NAMES': (
        "On: The settings' names are put in lower case first. Off: The settings' names are used as written."
    ),
    'INVALID_DROPS': (
        "On: An 'invalid' setting removes its flag. Off: An 'invalid' setting leaves its flag alone."
    ),
    'SHOW_SAME': (
        "On: Settings labelled 'same' are listed too. Off: Settings labelled 'same' are left out of the "
        'result.'
    ),
    'PARENTS_FIRST': (
        'On: Settings are handled from fewest dots in the name to most, in input order on ties. Off: '
        'Settings are handled in input order.'
    ),
}

def compare_flag_settings(current: dict[str, bool], settings: list[tuple[str, str]], yes: list[str], no: list[str]) -> tuple[list[tuple[str, str]], dict[str, bool]]:
    flags = dict(current)
    report = []
    if DISTRUST:
        distrusted = set()
    for name, text in (sorted(settings, key=lambda setting: setting[0].count(".")) if PARENTS_FIRST else settings):
        if FOLD_NAMES:
            name = name.lower()
        if DISTRUST:
            if name in distrusted:
                distrusted.remove(name)
                continue
        if INHERIT:
            if name not in flags and name.rpartition(".")[0] in flags:
                flags[name] = flags[name.rpartition(".")[0]]
        text = text.strip().lower()
        value = True if text in yes else False if text in no else None
        if PREFIX:
            meanings = {word in yes for word in yes + no if word.startswith(text)}
            if value is None and text and len(meanings) == 1:
                value = meanings.pop()
        if TOGGLE:
            if not text:
                value = not flags.get(name, False)
        label = "invalid" if value is None else "new" if name not in flags else "same" if flags[name] == value else "changed"
        if ONE_CHANGE:
            if label == "changed" and (name, "changed") in report:
                label = "invalid"
        if label != "invalid":
            flags[name] = value
        elif INVALID_DROPS:
            flags.pop(name, None)
        if CASCADE:
            if label == "changed":
                flags.update({other: value for other in flags if other.startswith(name + ".")})
        if DISTRUST:
            if label == "invalid":
                distrusted.add(name)
        report.append((name, label))
    if not SHOW_SAME:
        report = [entry for entry in report if entry[1] != "same"]
    return report, flags


# The generator of its calls.
def generate(rng, size):
    first, second = rng.sample(["log", "ui", "net", "db"], 2)
    names = [first, first, first + ".a", first + ".b", second]
    current = {name: rng.random() < 0.5 for name in [first, rng.choice(names[2:4]), rng.choice(names[2:])]}
    texts = ["yes", "on", "On", "no", "off", " no", "yes", "off", "y", "n", "o", "", "", "auto"]
    settings = [(rng.choice(names) if rng.random() < 0.92 else first.upper(), rng.choice(texts)) for _ in range(size)]
    return dict(current=current, settings=settings, yes=["yes", "on"], no=["no", "off"])
