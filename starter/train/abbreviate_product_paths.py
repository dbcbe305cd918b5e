# A model wrote this function with switches, from examples/subjects.txt:175.
SUMMARY = (
    "Abbreviates product `paths` such as 'dairy/cheese/brie' into labels, in order. The parts of a path "
    'lie between its slashes. While a path is longer than `width`, its parts other than the last are '
    'shortened one at a time, each only once, by giving them a short form. If the path is still too long '
    'after all shortening, a final cut brings it to `width` characters. Returns one label for each path.'
)
RULES = {
    'DITTO': (
        "In a path with several parts, the first part is written as '^' if it equals the first part of the "
        "previous path as given. This comes before any other rule, even if the path fits, and the '^' is "
        'never shortened.'
    ),
    'DICTIONARY': (
        'A part that has been given a short form in an earlier path is written in that form from the start, '
        'even if the path fits, and is not shortened again. This does not apply to the last part, or to a '
        'part that another rule has already replaced.'
    ),
    'DISTINCT': (
        "A part's short form keeps 1 more character if a different part has already been given the usual "
        'form, in the same or an earlier path. The longer form is used even if it is taken as well.'
    ),
    'VOWELS': (
        'If a path is still too long just before the final cut, its last part loses the letters a, e, i, o '
        "and u, except as that part's first letter. The cut is then made only if it is still needed."
    ),
    'MARK_CUT': "The final cut replaces the kept character next to the cut by '~'.",
    'NUMBER': (
        "When different paths produce the same label, the first keeps it, the second gets '#1' appended, the "
        "third '#2' and so on, even beyond `width`. A path that produces a label again keeps the number it "
        'had for that label. Labels are compared after the final cut and before any change of case.'
    ),
}
CHOICES = {
    'FROM_LEFT': 'On: Parts are shortened from left to right. Off: Parts are shortened from right to left.',
    'TWO_LETTERS': (
        "On: A part's short form is normally its first 2 characters. Off: A part's short form is normally its "
        'first character.'
    ),
    'KEEP_START': (
        'On: The final cut keeps the start of the label. Off: The final cut keeps the end of the label.'
    ),
    'UPPER': 'On: Labels are finally put in upper case. Off: Labels keep their case.',
}

def abbreviate_product_paths(paths: list[str], width: int) -> list[str]:
    labels = []
    if DITTO:
        previous = None
    if DICTIONARY:
        known = {}
    if DISTINCT:
        forms = set()
    if NUMBER:
        owners = {}
    for path in paths:
        parts = path.split("/")
        todo = list(range(len(parts) - 1))
        if DITTO:
            repeated, previous = parts[0] == previous, parts[0]
            if repeated and todo:
                parts[todo.pop(0)] = "^"
        if DICTIONARY:
            for i in list(todo):
                if parts[i] in known:
                    parts[i] = known[parts[i]]
                    todo.remove(i)
        for i in (todo if FROM_LEFT else todo[::-1]):
            if len("/".join(parts)) <= width:
                break
            short = parts[i][:2 if TWO_LETTERS else 1]
            if DISTINCT:
                if any(form == short and part != parts[i] for form, part in forms):
                    short = parts[i][:len(short) + 1]
                forms.add((short, parts[i]))
            if DICTIONARY:
                known[parts[i]] = short
            parts[i] = short
        if VOWELS:
            if len("/".join(parts)) > width:
                parts[-1] = parts[-1][:1] + "".join(char for char in parts[-1][1:] if char not in "aeiou")
        label = "/".join(parts)
        if len(label) > width:
            label = label[:width] if KEEP_START else label[len(label) - width:]
            if MARK_CUT:
                label = label[:-1] + "~" if KEEP_START else "~" + label[1:]
        if NUMBER:
            ranks = owners.setdefault(label, {})
            rank = ranks.setdefault(path, len(ranks))
            if rank:
                label += f"#{rank}"
        labels.append(label)
    return [label.upper() for label in labels] if UPPER else labels


# The generator of its calls.
INPUTS = (
    '`paths` is a non-empty list of paths, which may repeat, each made of 1 or more different words of '
    "lower-case letters joined by '/', and `width` is a whole number of at least 1."
)


def generate(rng, size):
    tops = rng.sample(["dairy", "dates", "bakery", "bar"], rng.randint(2, 3))
    middles = ["fresh/", "frozen/", "soft/", ""]
    items = rng.sample(["brie", "bun", "mix", "shortbread", "shortbreads", "strawberry", "cranberry"], 3)
    paths = []
    for _ in range(size):
        path = rng.choice(tops) + "/" + rng.choice(middles) + rng.choice(items)
        paths.append(rng.choice(paths) if paths and rng.random() < 0.1 else path)
    return dict(paths=paths, width=rng.choice([8, 9, 10, 11, 12, 13]))


def generate_wide(rng, size):
    tops = rng.sample(["produce", "pantry", "party", "household", "home", "drinks", "dried", "groceries", "pets"], 3)
    shelves = ["organic", "oriental", "imported", "instant", "seasonal", "sealed", "bulk", "budget", "local", "loose"]
    shelves = rng.sample(shelves, 5)
    goods = ["tea", "rice", "apples", "applesauce", "chocolate", "chocolates", "oatmeal", "cornmeal", "peppercorns"]
    goods = rng.sample(goods + ["marmalade", "lemonade", "eggs"], 4)
    levels = rng.randint(1, 4)
    paths = []
    for _ in range(size):
        parts = [rng.choice(tops), *rng.sample(shelves, rng.randint(levels // 2, levels)), rng.choice(goods)]
        path = "/".join(parts if rng.random() < 0.92 else [rng.choice([parts[0], parts[-1]])])
        paths.append(rng.choice(paths) if paths and rng.random() < 0.1 else path)
    width = rng.choice([rng.randint(1, 7), rng.randint(8, 11 + 2 * levels), rng.randint(14, 14 + 5 * levels)])
    return dict(paths=paths, width=width)
