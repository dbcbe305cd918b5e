# A model wrote this function with switches, from examples/subjects.txt:209.
SUMMARY = (
    'Counts the atoms of a formula. An element is a capital letter with any lower-case letters after '
    "it, and a number directly after an element or a closing bracket multiplies it. '(' opens a group "
    "and ')' closes the latest open one; groups still open at the end count once, a ')' without an open "
    'group is ignored with its number, and all else is ignored. Returns (element, count) for each '
    'element, in order of first appearance.'
)
RULES = {
    'ALIASES': (
        'An element that is a key of groups is counted, in place of itself, as one atom for each entry of '
        'its list, repeats included and with all its multipliers and sign, without further lookup.'
    ),
    'SQUARE': '\'[\' and \']\' work exactly as \'(\' and \')\' do, and either kind closes either.',
    'COEFFICIENT': (
        "A number at the very start or directly after a '.' multiplies every element up to the next '.' or "
        "the end, inside brackets too; a '.' without a number sets the factor back to 1."
    ),
    'REMOVE': (
        "An element, or a sign that stands for one, directly after '-' is counted negatively, and totals of "
        "0 or less are returned too; a '-' before anything else has no effect."
    ),
    'DOT_CLOSES': 'A \'.\' closes all open groups, each counting once.',
    'DITTO': (
        "A '=' stands for the most recent element as written, even an unknown one, without that one's "
        'number or sign but with its own, and is ignored if there is none.'
    ),
}
CHOICES = {
    'ALPHABETICAL': (
        'On: Elements are sorted alphabetically before any other sorting. Off: Elements are not sorted '
        'alphabetically.'
    ),
    'BY_COUNT': (
        'On: The result is sorted by falling count, keeping its order on ties. Off: The result is not '
        'sorted by count.'
    ),
    'SKIP_UNKNOWN': (
        'On: A written element that is no key of groups and is in none of its lists is not counted. Off: A '
        "written element that is no key of groups and is in none of its lists is counted under '?'."
    ),
    'REVERSED': 'On: As the very last step, the result is reversed. Off: The result is not reversed.',
}

import re


def count_formula_atoms(formula: str, groups: dict[str, list[str]]) -> list[tuple[str, int]]:
    if SQUARE:
        formula = formula.replace("[", "(").replace("]", ")")
    known = set(groups).union(*groups.values())
    atoms = []
    opened = []
    if COEFFICIENT:
        factor = 1
    if DITTO:
        latest = ""
    for match in re.finditer(r"([A-Z][a-z]*|[^0-9]|^)([0-9]*)", formula):
        sign, digits = match.groups()
        count = int(digits or 1)
        if DITTO:
            if sign == "=":
                sign = latest or sign
            elif sign[:1].isupper():
                latest = sign
        if COEFFICIENT:
            if sign in ("", "."):
                factor = count
        if DOT_CLOSES:
            if sign == ".":
                opened = []
        if sign == "(":
            opened.append(len(atoms))
        elif sign == ")" and opened:
            for atom in atoms[opened.pop():]:
                atom[1] *= count
        elif sign[:1].isupper():
            if COEFFICIENT:
                count *= factor
            if REMOVE:
                if formula[:match.start()].endswith("-"):
                    count = -count
            names = [sign] if sign in known else ([] if SKIP_UNKNOWN else ["?"])
            if ALIASES:
                names = groups.get(sign, names)
            atoms += [[name, count] for name in names]
    totals = {}
    for name, count in atoms:
        totals[name] = totals.get(name, 0) + count
    result = sorted(totals.items()) if ALPHABETICAL else list(totals.items())
    if BY_COUNT:
        result.sort(key=lambda entry: -entry[1])
    return result[::-1] if REVERSED else result


# The generator of its calls.
def generate(rng, size):
    groups = {"Me": ["C", "H", "H", "H"], "Oh": ["O", "H"], "Cn": ["C", "N"]}
    formula, closers = rng.choice(["", "", "", "2", "3"]), []
    for _ in range(size):
        if len(closers) < 2 and rng.random() < 0.3:
            pair = rng.choice(["()", "()", "[]"])
            formula += pair[0]
            closers.append(pair[1])
        formula += rng.choice(["C", "H", "O", "N", "H", "O", "Me", "Oh", "Cn", "Xe", "-H", "="]) + rng.choice(["", "", "2", "3"])
        if rng.random() < 0.18:
            formula += rng.choice([".", ".2", ".5"]) + rng.choice("HON")
        if closers and rng.random() < 0.5:
            formula += closers.pop() + rng.choice("223")
    return dict(formula=formula + "".join(closer + "2" for closer in reversed(closers)), groups=groups)
