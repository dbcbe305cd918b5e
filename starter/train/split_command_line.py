# A model wrote this function with switches, from examples/subjects.txt:132.
SUMMARY = (
    "Splits command line words into options and arguments. A word that starts with '-' and has more "
    'after it is an option named by the rest, and arity says how many values it wants, 0 if it is '
    'unknown. Any other word is a value for an option that still wants one, or else an argument. '
    'Returns the options as (name, values), in order of appearance unless sorted, and the arguments.'
)
RULES = {
    'CLUSTER': 'An option word is read as one option per character after the \'-\'.',
    'NEGATIVE': 'A word that is \'-\' followed by digits only is never an option.',
    'MERGE': (
        'An option whose name is already listed adds no new entry, but wants its full number of values '
        'again, as a new appearance; they go to the end of its earlier entry.'
    ),
    'CANCEL': (
        'An option whose name is not in arity makes all options that still want values give up on them for '
        'good.'
    ),
    'COMMA': (
        'A word about to be given as a value is split at commas; each part, even an empty one, is handed '
        'out in turn as a value, or becomes an argument once no option wants one.'
    ),
    'DEFAULT': (
        'At the end, entries are taken from the front of the arguments, unknown options among them, and '
        'handed out unsplit, in the usual order, to the options that still want values.'
    ),
}
CHOICES = {
    'STACK': (
        'On: A value goes to the most recent option that still wants one. Off: A value goes to the earliest '
        'option that still wants one.'
    ),
    'KEEP_UNKNOWN': (
        'On: An unknown option is listed among the options. Off: An unknown option is added to the '
        "arguments as '-' and its name."
    ),
    'IGNORE_CASE': (
        'On: Option names are lowercased before they are looked up in arity, whose keys are used as given. '
        'Off: Option names keep their case, and must match a key of arity exactly.'
    ),
    'SORTED': (
        'On: The options are finally sorted by name, keeping their order on ties. Off: The options are not '
        'sorted.'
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
def generate(rng, size):
    flag, one, two = rng.sample("fnopv", 3)
    arity = {flag: 0, one: 1, two: rng.choice([1, 2])}
    options = ["-" + flag, "-" + one, "-" + one, "-" + two, "-" + two, "-" + flag + one, "-" + one.upper(), "-z"]
    values = ["a", "b", "src", "out", "7", "-3", "x,y"]
    words = [rng.choice(options if rng.random() < 0.48 else values) for _ in range(size)]
    return dict(words=words, arity=arity)
