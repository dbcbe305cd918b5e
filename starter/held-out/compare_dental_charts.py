# A model wrote this function with switches, from examples/subjects.txt:201.
SUMMARY = (
    "Compares today's `findings` (tooth, kind, depth), one by one, with the `previous` chart, a list of the "
    'same form. A finding is normally matched with an unused old entry of the same tooth and kind, which is '
    "then used up. The finding is 'new' without a match, 'worse' or 'better' if its depth rose or fell "
    "enough, judged by `margin`, and otherwise 'same'. Returns (tooth, kind, label) for each finding that "
    'no rule leaves out, and the old entries that remain, in their order.'
)
RULES = {
    'NEIGHBOUR': (
        'A finding with no unused old entry of its own tooth and kind is matched with an unused one of its '
        'kind on a tooth whose number is 1 away, if there is one. This is tried before any other fallback.'
    ),
    'OTHER_KIND': (
        'A finding that gets no match in any other way is matched with an unused old entry of any kind on '
        'its own tooth, if there is one.'
    ),
    'WATCH': (
        'The margin for judging a change is 1 lower, but not below 0, if a finding on the same tooth, or on '
        "one whose number is 1 away, has already been reported as 'worse' or 'new'."
    ),
    'CLOSEST': (
        'Of several old entries that a finding could be matched with, only those nearest to it in depth '
        'remain possible.'
    ),
    'REMEASURE': (
        'A finding is skipped and left out if a later one in `findings`, as given, has the same tooth and '
        'kind.'
    ),
    'SHALLOW': (
        'A finding that gets no match in any way is left out, with no other effect, if its depth is at most '
        '`margin`.'
    ),
}
CHOICES = {
    'AT_MARGIN': (
        'On: A change of depth is enough if it is at least the margin and is not 0. Off: A change of depth '
        'is enough only if it is above the margin.'
    ),
    'LAST_OLD': (
        'On: If several old entries remain possible for a finding, the last listed is matched. Off: If '
        'several old entries remain possible for a finding, the first listed is matched.'
    ),
    'BY_TOOTH': (
        'On: Findings are handled and returned by rising tooth, in input order on ties. Off: Findings are '
        'handled and returned in input order.'
    ),
    'ZERO_COUNTS': (
        'On: Old entries of depth 0 count like any other. Off: Old entries of depth 0 are discarded at the '
        'start.'
    ),
}

def compare_dental_charts(previous: list[tuple[int, str, int]], findings: list[tuple[int, str, int]], margin: int) -> tuple[list[tuple[int, str, str]], list[tuple[int, str, int]]]:
    unused = list(previous) if ZERO_COUNTS else [entry for entry in previous if entry[2] != 0]
    report = []
    if REMEASURE:
        findings = [finding for i, finding in enumerate(findings) if all(later[:2] != finding[:2] for later in findings[i + 1:])]
    for tooth, kind, depth in (sorted(findings, key=lambda finding: finding[0]) if BY_TOOTH else findings):
        options = [i for i, entry in enumerate(unused) if entry[:2] == (tooth, kind)]
        if NEIGHBOUR:
            options = options or [i for i, entry in enumerate(unused) if entry[1] == kind and abs(entry[0] - tooth) == 1]
        if OTHER_KIND:
            options = options or [i for i, entry in enumerate(unused) if entry[0] == tooth]
        if not options:
            if SHALLOW:
                if depth <= margin:
                    continue
            report.append((tooth, kind, "new"))
            continue
        if CLOSEST:
            nearest = min(abs(unused[i][2] - depth) for i in options)
            options = [i for i in options if abs(unused[i][2] - depth) == nearest]
        change = depth - unused.pop(options[-1] if LAST_OLD else options[0])[2]
        limit = margin
        if WATCH:
            if any(abs(other - tooth) <= 1 and label in ("worse", "new") for other, _, label in report):
                limit = max(0, limit - 1)
        enough = abs(change) >= max(1, limit) if AT_MARGIN else abs(change) > limit
        report.append((tooth, kind, "same" if not enough else "worse" if change > 0 else "better"))
    return report, unused


# The generator of its calls.
INPUTS = (
    '`previous`, which may be empty, and `findings`, which is not, are unsorted lists of (tooth number of '
    'at least 1, lower-case word, whole number of at least 0) in which teeth and words may repeat, and '
    '`margin` is a whole number of at least 0.'
)


def generate(rng, size):
    base = rng.choice([11, 21, 31, 41])
    teeth = range(base, base + min(8, 3 + size // 3))
    kinds = rng.sample(["caries", "pocket", "wear", "crack"], 2)
    previous = [(rng.choice(teeth), rng.choice(kinds), rng.randint(0, 5)) for _ in range(min(8, 2 + size // 2))]
    previous += [rng.choice(previous)[:2] + (rng.randint(1, 5),) for _ in range(rng.randint(0, 2))]
    findings = [(rng.choice(teeth), rng.choice(kinds), rng.randint(1, 6)) for _ in range(size)]
    return dict(previous=previous, findings=findings, margin=rng.choice([1, 2, 2, 2, 3]))


def generate_wide(rng, size):
    base = rng.choice([1, 1, 5, 11, 15, 21, 27, 31, 41, 51, 61, 71, 81])
    teeth = range(base, base + rng.randint(2, min(8, 3 + size // 3)))
    kinds = ["recession", "erosion", "abrasion", "lesion", "fissure", "chip", "cavity", "furcation", "pocket"]
    kinds = rng.sample(kinds, rng.randint(1, 3))
    margin = rng.choice([0, 1, 2, 3, 4, 5, 6, 8, 12, 20])
    usual = rng.randint(margin + 1, 2 * margin + 4)
    depths = [0, margin, usual, usual, usual, usual + margin, usual + margin + 1, usual - margin]

    def chart(count):
        return [
            (rng.choice(teeth), rng.choice(kinds), rng.choice(depths + [rng.randint(1, 2 * usual)] * 3))
            for _ in range(count)
        ]

    count = 0 if rng.random() < 0.04 else rng.randint(1 + size // 2, size + 4)
    return dict(previous=chart(count), findings=chart(size), margin=margin)
