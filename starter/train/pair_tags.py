# A model wrote this function with switches, from examples/parsing.py:1#61.
SUMMARY = (
    "Pairs the `tags` of a document, which are numbered from 0. A tag is a name, which opens, or '/' and a "
    "name, which closes. `aliases` links a name to another. A tag's name is resolved by following these "
    'links, at most until there is no link or the next name has already been visited. An opening tag goes '
    'on a stack. Normally a closing tag pairs with the topmost open tag of the same resolved name, which '
    'leaves the stack, and the open tags above that one are dropped from the stack. A closing tag that '
    'finds no open tag to pair with is stray and normally does nothing. Returns the pairs (opening index, '
    'closing index), and the indexes of the tags still open, in rising order.'
)
RULES = {
    'SIBLING': (
        'An opening tag with the same resolved name as the top of the stack first takes that top tag off '
        "the stack. The two make a pair, with the new tag's index as the closing index, and the new tag is "
        'opened as usual.'
    ),
    'EXACT_FIRST': (
        'Of the open tags that a closing tag could pair with, after any limit on depth, it prefers those '
        'written with the same name as itself. For this, names are compared after any change of case but '
        'before they are resolved.'
    ),
    'SHALLOW': 'A closing tag can only pair with one of the top 2 open tags, and is stray if neither fits.',
    'RESCUE': (
        'If a closing tag would drop exactly 1 open tag, that open tag stays open on top of the stack and '
        'gets no pair from this closing tag.'
    ),
    'STRAY_POPS': (
        'A closing tag that would be stray directly after a stray tag pairs with the top of the stack, if '
        'there is one, which leaves the stack. A closing tag that pairs in this way does not count as '
        'stray.'
    ),
    'STOP_AT_OPEN': (
        "Resolving an opening or closing tag stops at any name, the tag's own included, that is the "
        'resolved name of an open tag. An open tag keeps the name it resolved to when it was opened.'
    ),
}
CHOICES = {
    'ONE_LINK': (
        'On: At most 1 link is followed to resolve a name. Off: Any number of links is followed to resolve '
        'a name.'
    ),
    'PAIR_DROPPED': (
        'On: Each dropped tag is paired with the closing tag that drops it, from the top down, before that '
        "closing tag's own pair is made. Off: Dropped tags get no pair."
    ),
    'BY_OPENING': (
        'On: The pairs are returned sorted by opening index. Off: The pairs are returned in the order they '
        'were made.'
    ),
    'IGNORE_CASE': (
        'On: Tags are put in lower case before anything else. Off: Tags keep their case, and case matters.'
    ),
}

def pair_tags(tags: list[str], aliases: dict[str, str]) -> tuple[list[tuple[int, int]], list[int]]:
    if IGNORE_CASE:
        tags = [tag.lower() for tag in tags]
    stack = []
    pairs = []
    if STRAY_POPS:
        last_stray = None
    for index, tag in enumerate(tags):
        closing = tag.startswith("/")
        path = [tag[1:] if closing else tag]
        while path[-1] in aliases and aliases[path[-1]] not in path:
            if STOP_AT_OPEN:
                if any(name == path[-1] for _, name in stack):
                    break
            path.append(aliases[path[-1]])
            if ONE_LINK:
                break
        if not closing:
            if SIBLING:
                if stack and stack[-1][1] == path[-1]:
                    pairs.append((stack.pop()[0], index))
            stack.append((index, path[-1]))
            continue
        options = [i for i, (_, name) in enumerate(stack) if name == path[-1]]
        if SHALLOW:
            options = [i for i in options if i >= len(stack) - 2]
        if EXACT_FIRST:
            options = [i for i in options if tags[stack[i][0]] == path[0]] or options
        if not options:
            if STRAY_POPS:
                if last_stray == index - 1 and stack:
                    pairs.append((stack.pop()[0], index))
                else:
                    last_stray = index
            continue
        opening = stack[options[-1]][0]
        stack, dropped = stack[:options[-1]], stack[options[-1] + 1:]
        if RESCUE:
            if len(dropped) == 1:
                stack.append(dropped.pop())
        if PAIR_DROPPED:
            pairs += [(start, index) for start, _ in reversed(dropped)]
        pairs.append((opening, index))
    return sorted(pairs) if BY_OPENING else pairs, [start for start, _ in stack]


# The generator of its calls.
INPUTS = (
    "`tags` is a non-empty list of names made of letters in any case, each with or without a leading '/' "
    'and not always balanced, and `aliases` is a dict, possibly empty, from lower-case names to other '
    'lower-case names, which may form chains and cycles.'
)


def draw_tags(rng, size, names, linked, opening):
    tags, inside = [], []
    while len(tags) < size:
        if rng.random() < 0.14:
            outer, inner = rng.sample(linked, 2)
            between = [rng.choice(names)] if rng.random() < 0.5 else []
            tags += [outer, *between, inner, "/" + outer]
            inside += between + [inner]
        elif not inside or rng.random() < (opening if len(tags) < size * 0.55 else 0.2):
            nested = inside and inside[-1] in linked and rng.random() < 0.5
            inside.append(rng.choice(linked if nested else names))
            tags.append(inside[-1])
        elif rng.random() < 0.14:
            tags += ["/" + rng.choice(names), "/" + rng.choice(names)]
        else:
            name = inside.pop(rng.choice([-1, -1, 0, -min(2, len(inside)), rng.randrange(len(inside))]))
            tags.append("/" + (rng.choice(linked) if name in linked and rng.random() < 0.2 else name))
    return [rng.choice([tag.upper(), tag.title()]) if rng.random() < 0.06 else tag for tag in tags[:size]]


def generate(rng, size):
    aliases = rng.choice([{"b": "em", "em": "i"}] * 6 + [{"b": "i"}, {"em": "i"}, {"b": "i", "em": "i", "i": "em"}])
    tags = draw_tags(rng, size, ["b", "em", "i", "p", "li"], ["b", "em", "i"], 0.85)
    return {"tags": tags, "aliases": aliases}


def generate_wide(rng, size):
    names = ["strong", "bold", "span", "div", "section", "article", "blockquote", "code", "mark", "cite", "table", "u"]
    names = rng.sample(names, rng.randint(3, 8))
    linked = names[:rng.randint(2, len(names))]
    links = list(zip(linked, linked[1:]))
    if rng.random() < 0.15:
        links.append((linked[-1], rng.choice(linked[:-1])))
    if len(linked) < len(names) and rng.random() < 0.4:
        links.append((names[-1], rng.choice(linked)))
    rng.shuffle(links)
    return {"tags": draw_tags(rng, size + 1, names, linked, 0.8), "aliases": dict(links) if rng.random() < 0.93 else {}}
