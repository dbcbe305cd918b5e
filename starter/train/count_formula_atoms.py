# A model wrote this function with switches, from examples/subjects.txt:209.
SUMMARY = (
    'Counts the atoms of `formula`. An element is a capital letter with any lower-case letters after it. '
    "A number directly after an element or a closing bracket multiplies it. '(' opens a bracket and ')' "
    "closes the latest open one. Brackets still open at the end count once, and a ')' with no open "
    'bracket is ignored with its number. All else is ignored unless a rule says otherwise. `groups` maps '
    'abbreviations, written like elements, to lists of elements. An element is known if it is a key of '
    '`groups` or in one of its lists, and a known element is normally counted under its own name. Returns '
    '(name, count) for each name counted.'
)
RULES = {
    'ALIASES': (
        'An element that is a key of `groups` is replaced by one atom for each entry of its list, in order '
        'and with repeats. Each of these atoms gets all the multipliers and any minus sign of the element, '
        'and is not looked up again.'
    ),
    'SQUARE': "'[' and ']' work exactly as '(' and ')' do, and either kind closes either.",
    'COEFFICIENT': (
        "A number at the very start or directly after a '.' multiplies every element up to the next '.' or "
        "the end, inside brackets too. A '.' without a number sets this factor back to 1."
    ),
    'REMOVE': (
        "An element directly after '-' is counted negatively, and so is any symbol there that stands for an "
        "element. A '-' before anything else has no effect. Totals of 0 or less are returned too."
    ),
    'DOT_CLOSES': "A '.' closes all open brackets, each counting once.",
    'DITTO': (
        "A '=' stands for the element written most recently, even an unknown one, and is ignored if there is "
        "none. The '=' takes its own number and any minus sign of its own, not those of that element."
    ),
}
CHOICES = {
    'ALPHABETICAL': (
        'On: Before any other reordering, the result is sorted by name, in ASCII order. Off: Before any other '
        'reordering, the result has the names in order of first appearance.'
    ),
    'BY_COUNT': (
        'On: The result is sorted by falling count, keeping its order on ties. Off: The result is not sorted '
        'by count.'
    ),
    'SKIP_UNKNOWN': (
        'On: An element that is not known is not counted. Off: An element that is not known is counted under '
        "the name '?'."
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
INPUTS = (
    "`formula` is a non-empty chemical formula of symbols such as 'H', 'Cu' or 'Boc', numbers of at least "
    "2, round and square brackets that may nest or be unbalanced, and the signs '.', '-' and '='; "
    '`groups` is a possibly empty dict from symbols to non-empty lists of symbols, which may repeat or be '
    'keys themselves.'
)


def draw(rng, size, parts, counts):
    formula, closers = rng.choice(["", "", "", str(rng.choice(counts))]), []
    for i in range((size + 1) // 2):
        if i:
            formula += rng.choice(["", "", "", "", "-", "="])
        if len(closers) < 2 + size // 24 and rng.random() < 0.4:
            pair = rng.choice(["()", "()", "[]"])
            formula += pair[0]
            closers.append(pair[1] + str(rng.choice(counts)))
        formula += rng.choice(parts)
        if rng.random() < 0.25:
            formula += rng.choice([".", f".{rng.choice(counts)}"]) + rng.choice(["H2O", "H2O", "NH3", "HCl"])
        if closers and rng.random() < 0.6:
            formula += closers.pop()
    return formula + "".join(reversed(closers))


def generate(rng, size):
    groups = {"Me": ["C", "H", "H", "H"], "Aq": ["H", "H", "O"], "Am": ["N", "H", "H"]}
    groups = {name: groups[name] for name in rng.sample(list(groups), rng.randint(2, 3))}
    parts = ["CH3", "CH2", "CO", "OH", "NH2", "MeOH", "Me2O", "CuO", "NaOH", "HC=O", "O=C=O", "CH-OH", *groups]
    return dict(formula=draw(rng, size, parts, [2, 2, 3, 5]), groups=groups)


def generate_wide(rng, size):
    pool = {
        "Et": "C C H H H H H", "Ac": "Me C O", "Me": "C H H H", "Ph": "C C C C C C H H H H H", "Tf": "C F F F S O O",
        "Ms": "Me S O O", "Boc": "Bu O C O", "Tms": "Si Me Me Me", "Ox": "C C O O O O", "Pi": "P O O O O",
    }
    groups = {name: pool[name].split() for name in rng.sample(list(pool), rng.choice([0, 1, 2, 3, 4, 5, 6]))}
    parts = ["C6H12O6", "C18H37", "C60", "SO4", "PO4", "CF3", "SiO2", "Fe2O3", "CaCl2", "Mg", "S=O", "C-Br", "N=N"]
    parts = rng.sample(parts, 5) + [name + rng.choice(["", "2", "4", "OH"]) for name in [*groups, "Me"]]
    formula = draw(rng, size, parts, [2, 3, 4, 6, 7, 10, 12, 24])
    if rng.random() < 0.15:
        formula = formula.replace(rng.choice("()"), "", 1)
    return dict(formula=formula, groups=groups)
