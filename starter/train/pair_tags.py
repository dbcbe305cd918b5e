# A model wrote this function with switches, from examples/parsing.py:1#61.
SUMMARY = (
    "Pairs the tags of a document. A tag is a name, which opens, or '/' and a name, which closes. "
    "aliases maps a name to another; a tag's name is resolved by following these links until there is "
    'none or the next name has already been visited. An opening tag goes on a stack. A closing tag '
    'pairs with the topmost open tag of the same resolved name, and the open tags above that one are '
    'dropped; with no such tag it is stray. Returns the pairs (opening index, closing index) in the '
    'order made, and the indexes of the tags still open, with tags numbered from 0.'
)
RULES = {
    'SIBLING': (
        'An opening tag with the same resolved name as the top of the stack first closes that tag, making a '
        'pair with its own index as the closing one.'
    ),
    'EXACT_FIRST': (
        'Of the open tags that a closing tag could pair with, after any limit on depth, only those written '
        'with the same name, after any lowercasing but before resolving, are considered, if there are any.'
    ),
    'SHALLOW': 'A closing tag can only pair with one of the top 2 open tags.',
    'RESCUE': (
        'If a closing tag would drop exactly 1 open tag, that tag is not dropped and gets no pair; it stays '
        'open on top of the stack.'
    ),
    'STRAY_POPS': (
        'A stray closing tag directly after another stray one pairs with the top of the stack, if any, and '
        'is then not stray.'
    ),
    'STOP_AT_OPEN': (
        "For opening and closing tags alike, following links stops at a name, the tag's own included, that "
        'is the resolved name of any open tag; an open tag keeps the name it resolved to when it was '
        'opened.'
    ),
}
CHOICES = {
    'ONE_LINK': 'On: At most 1 link is followed. Off: Any number of links is followed.',
    'PAIR_DROPPED': (
        'On: Dropped tags are paired with the closing tag too, from the top down, before its own pair. Off: '
        'Dropped tags get no pair.'
    ),
    'BY_OPENING': 'On: The pairs are finally sorted by opening index. Off: The pairs stay in the order made.',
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
def generate(rng, size):
    aliases = rng.choice([{"b": "em", "em": "i"}, {"b": "em", "em": "i", "i": "b"}, {"b": "i", "em": "i", "i": "em"}])
    tags = []
    for i in range(size):
        name = rng.choice(["b", "em", "i", "p", "p", "li"])
        name = name.upper() if rng.random() < 0.05 else name
        tags.append("/" + name if rng.random() < (0.2 if i < size // 2 else 0.65) else name)
    return {"tags": tags, "aliases": dict(aliases)}
