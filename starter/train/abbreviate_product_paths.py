# A model wrote this function with switches, from examples/subjects.txt:175.
SUMMARY = (
    "Abbreviates product paths such as 'dairy/cheese/brie' for labels, in order. While a path is longer "
    'than width, its parts other than the last are shortened one at a time, each only once. If it is '
    'then still too long, it is cut to width characters. Returns the labels.'
)
RULES = {
    'DITTO': (
        "Before any shortening, a first part equal to the first part of the previous path is written as '^' "
        'if the path has several parts; it is not shortened further.'
    ),
    'DICTIONARY': (
        'A part that has been shortened in an earlier path is written in that same short form from the '
        "start, even if there is room, unless it is the last part or a '^'."
    ),
    'DISTINCT': (
        'A short form keeps 1 more character, only once, if a different part has already been given that '
        'form, in this or an earlier path.'
    ),
    'VOWELS': (
        'If a path is still too long before the final cut, its last part loses the letters a, e, i, o and '
        'u, except in first place.'
    ),
    'MARK_CUT': 'The final cut replaces the kept character next to the cut by \'~\'.',
    'NUMBER': (
        'The distinct paths that have produced the same label, before any change of case, are counted from '
        "0 in order of first doing so; a path with a count above 0 gets '#' and its count appended, even "
        'beyond width.'
    ),
}
CHOICES = {
    'FROM_LEFT': 'On: Parts are shortened from left to right. Off: Parts are shortened from right to left.',
    'TWO_LETTERS': (
        "On: A part's short form is its first 2 characters. Off: A part's short form is its first "
        'character.'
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
def generate(rng, size):
    tops = rng.sample(["dairy", "dates", "bakery", "bar"], rng.randint(2, 3))
    middles = ["fresh/", "frozen/", "soft/", ""]
    items = rng.sample(["brie", "bun", "mix", "shortbread", "shortbreads", "strawberry", "cranberry"], 3)
    paths = []
    for _ in range(size):
        paths.append(rng.choice(paths) if paths and rng.random() < 0.1 else rng.choice(tops) + "/" + rng.choice(middles) + rng.choice(items))
    return dict(paths=paths, width=rng.choice([8, 9, 10, 11, 12, 13]))
