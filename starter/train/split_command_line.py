# A model wrote this function with switches, from examples/subjects.txt:132.
SUMMARY = (
    'Splits the `words` of a command line into options and arguments, from first to last. Normally a word '
    "that starts with '-' and has more after it is an option, named by the rest. `arity` says how many "
    'values an option wants; an option whose name is not in `arity` is unknown and wants none. Any other '
    'word normally goes as a value to an option that still wants one, and is an argument if none does. '
    'Returns a list of options as (name, values), normally one for each appearance, and the list of '
    'arguments in order.'
)
RULES = {
    'CLUSTER': "A word that is an option is read as several options, one for each character after the '-'.",
    'NEGATIVE': "A word that is '-' followed by digits only is never an option.",
    'MERGE': (
        'An option whose name is already listed among the options adds no new entry. As a new appearance, it '
        'wants its full number of values again, and these values go to the end of the earlier entry.'
    ),
    'CANCEL': 'An unknown option makes all options that still want values give up on those values for good.',
    'COMMA': (
        'A word about to be given as a value is split at its commas. Each part, even an empty one, is handed '
        'out in turn as a value, or becomes an argument once no option wants one.'
    ),
    'DEFAULT': (
        'At the end, while an option still wants a value, the first of the arguments is removed and handed '
        'out whole as the next value. Anything in the list of arguments can be taken, even an unknown option.'
    ),
}
CHOICES = {
    'STACK': (
        'On: A value goes to the most recent option that still wants one. Off: A value goes to the earliest '
        'option that still wants one.'
    ),
    'KEEP_UNKNOWN': (
        'On: An unknown option is listed among the options. Off: An unknown option is not listed among the '
        "options, but added to the arguments as '-' and its name."
    ),
    'IGNORE_CASE': (
        'On: Option names are put in lower case, in the result too, before they are looked up in `arity`, '
        'whose keys are used as given. Off: Option names keep their case, and must match a key of `arity` '
        'exactly.'
    ),
    'SORTED': (
        'On: The options are returned sorted by name, by character codes; ties keep their order. Off: The '
        'options are returned in order of appearance.'
    ),
}

def split_command_line(words: list[str], arity: dict[str, int]) -> tuple[list[tuple[str, list[str]]], list[str]]:
    options = []
    arguments = []
    wanting = []
    for word in words:
        is_option = word.startswith("-") and len(word) > 1
        if NEGATIVE:
            if word[1:].isdigit():
                is_option = False
        if not is_option:
            for part in ((word.split(",") if wanting else [word]) if COMMA else [word]):
                if wanting:
                    wanting.pop(-1 if STACK else 0).append(part)
                else:
                    arguments.append(part)
            continue
        for name in (word[1:] if CLUSTER else [word[1:]]):
            if IGNORE_CASE:
                name = name.lower()
            if CANCEL:
                if name not in arity:
                    wanting = []
            if not KEEP_UNKNOWN:
                if name not in arity:
                    arguments.append("-" + name)
                    continue
            options.append((name, []))
            values = options[-1][1]
            if MERGE:
                for other, held in options[:-1]:
                    if other == name:
                        options.pop()
                        values = held
            wanting += [values] * arity.get(name, 0)
    if DEFAULT:
        while wanting and arguments:
            wanting.pop(-1 if STACK else 0).append(arguments.pop(0))
    if SORTED:
        options.sort(key=lambda option: option[0])
    return options, arguments


# The generator of its calls.
INPUTS = (
    "`words` is a non-empty list of words, each '-' alone, '-' followed by only letters in any case or "
    "only digits, or a text of lower-case letters, digits, '.', '/' and ',' (even at the end), and "
    '`arity` is a non-empty dict from names of 1 or more letters in any case to whole numbers of at least '
    '0.'
)


def draw(rng, size, arity, values, unknown):
    names = list(arity)
    words = []
    while len(words) < size:
        name = rng.choice(names + [name for name in names if arity[name]])
        other = rng.choice([other for other in names if other != name] or names)
        kind = rng.choice(["plain"] * 5 + ["joined", "joined", "pair", "case", "unknown", "argument", "argument"])
        options = {"plain": [name], "joined": [other + name], "pair": [other, name], "case": [name.swapcase()],
                   "unknown": [name, unknown], "argument": []}[kind]
        if kind == "joined" and (other == name or len(other + name) > 2):
            options = [other, name]
        count = max(0, arity[name] + rng.choice([-1, 0, 0, 0, 1])) if options else 1
        words += ["-" + option for option in options] + rng.sample(values, count)
    return dict(words=words[:size + 1], arity=arity)


def generate(rng, size):
    flag, one, two = rng.sample("fnopv", 3)
    values = ["main", "log", "src", "out", "7", "-3", "png,gif", "en,de"]
    return draw(rng, size, {flag: 0, one: 1, two: rng.choice([1, 2])}, values, "z")


def generate_wide(rng, size):
    pool = ["a", "c", "d", "e", "i", "r", "s", "t", "x", "I", "L", "name", "size", "exclude", "Xmx"]
    unknown, *names = rng.sample(pool, rng.randint(2 + size // 8, 9))
    values = ["report.txt", "build/lib", "backup", "config.yaml", "8080", "0", "-15", "-250", "-", "production",
              "red,green,blue", "alice,bob", "10,20,30,40", "tmp,"]
    arity = {name: rng.choice([0, 0, 1, 1, 2, 3, 4, 5]) for name in names}
    return draw(rng, size, arity, rng.sample(values, 7), unknown)
