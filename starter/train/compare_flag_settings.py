# A model wrote this function with switches, from examples/parsing.py:1#22.
SUMMARY = (
    'Applies `settings` (name, text), one by one, to the `current` flags. A text is stripped and put in '
    'lower case. Normally it means True if it is in `yes`, or else False if it is in `no`. A setting whose '
    "text has no meaning is labelled 'invalid'. Any other setting is normally labelled 'new' if its flag is "
    "unknown, 'same' if the flag already has that value, and otherwise 'changed', and the flag takes the "
    'value. Returns (name, label) for each setting that is not left out, in the order handled, and the '
    'final flags.'
)
RULES = {
    'PREFIX': (
        'A non-empty text that is in neither `yes` nor `no` takes the meaning of the words of these lists '
        'that start with it, if there are any and they all have the same meaning.'
    ),
    'TOGGLE': (
        "A text that is empty after stripping means the opposite of its flag's value, or True for an "
        'unknown flag.'
    ),
    'INHERIT': (
        "Before a setting's text is read, its flag, if unknown, becomes known with the value of the flag "
        "named by the part of its name before the last '.', if that flag is known. This happens even if the "
        "setting turns out 'invalid', but not if it is skipped."
    ),
    'CASCADE': (
        "A setting labelled 'changed' gives its value to all known flags whose names begin with its own "
        "name and a '.'."
    ),
    'ONE_CHANGE': (
        "A setting that would be 'changed' is 'invalid', with all the effects of that label, if an earlier "
        "setting of the same name was labelled 'changed'."
    ),
    'DISTRUST': (
        "After an 'invalid' setting, the next setting of the same name is skipped: it has no effect and is "
        'left out of the result.'
    ),
}
CHOICES = {
    'FOLD_NAMES': (
        'On: The names in `settings` are put in lower case before anything else. Off: The names in '
        '`settings` are used as written, and case matters.'
    ),
    'INVALID_DROPS': (
        "On: An 'invalid' setting removes its flag, which becomes unknown. Off: An 'invalid' setting does "
        'not remove its flag.'
    ),
    'SHOW_SAME': (
        "On: Settings labelled 'same' are listed in the result. Off: Settings labelled 'same' are left out "
        'of the result.'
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
INPUTS = (
    '`current` is a dict, possibly empty, from names made of lower-case words joined by dots to booleans, '
    '`settings` is a non-empty list of pairs of a name of that form in any case and a text, possibly empty, '
    'of letters in any case, digits and outer spaces, and `yes` and `no` are non-empty lists of lower-case '
    'words or digits, which may share an entry.'
)


def generate(rng, size):
    groups = [("log", "file", "sql"), ("ui", "dark", "tips"), ("net", "vpn", "proxy"), ("db", "sync", "pool")]
    (first, one, two), (second, _, _) = rng.sample(groups, 2)
    names = [first, first, f"{first}.{one}", f"{first}.{two}", second]
    current = {name: rng.random() < 0.5 for name in [first, rng.choice(names[2:4]), rng.choice(names[2:])]}
    texts = ["yes", "on", "On", "no", "off", " no", "yes", "off", "y", "n", "o", "", "", "auto"]
    settings = [(rng.choice(names) if rng.random() < 0.92 else first.upper(), rng.choice(texts)) for _ in range(size)]
    return dict(current=current, settings=settings, yes=["yes", "on"], no=["no", "off"])


def generate_wide(rng, size):
    roots = ["cache", "editor", "backup", "search", "mail", "mailbox", "audio", "security", "updates"]
    parts = ["remote", "debug", "auto", "alerts", "beta", "history", "compress", "local"]
    names = rng.sample(roots, rng.randint(1, 2))
    for part in rng.sample(parts, rng.randint(1, 3 + size // 8)):
        names.append(rng.choice(names) + "." + part)
    current = {name: rng.random() < 0.5 for name in rng.sample(names, len(names)) if rng.random() < 0.65}
    yes = rng.sample(["true", "enabled", "1", "always", "active", "allow", "on", "ok"], rng.randint(1, 5))
    no = rng.sample(["false", "disabled", "0", "never", "none", "deny", "off", "absent"], rng.randint(1, 5))
    if rng.random() < 0.15:
        yes, no = yes + ["default"], no + ["default"]
    settings = []
    for _ in range(size):
        name, word = rng.choice(names + names[:1]), rng.choice(rng.choice([yes, no]))
        odd = [word.upper(), f" {word.title()} ", "", rng.choice(["", "  "]), rng.choice(["maybe", "yes", "no", "2"])]
        text = rng.choice([word] * 6 + [word[:1], word[:rng.randint(2, 4)]] + odd)
        settings.append((rng.choice([name] * 16 + [name.title(), name.upper()]), text))
    return dict(current=current, settings=settings, yes=yes, no=no)
