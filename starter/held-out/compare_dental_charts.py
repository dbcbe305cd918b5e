# A model wrote this function with switches, from examples/subjects.txt:201.
SUMMARY = (
    "Compares today's findings (tooth, kind, depth), one by one, with the previous chart, a list of the "
    "same form. A finding is matched with an unused old entry of the same tooth and kind. It is 'new' "
    "without a match, 'worse' or 'better' if its depth rose or fell enough, judged by margin, and "
    "otherwise 'same'. Returns (tooth, kind, label) for each finding, and the unused old entries in "
    'order.'
)
RULES = {
    'NEIGHBOUR': (
        'A finding without a match on its own tooth may match an unused entry of its kind on a tooth whose '
        'number is 1 away; this is tried before any other fallback.'
    ),
    'OTHER_KIND': 'As a last resort, a finding matches an unused entry of any kind on its own tooth.',
    'WATCH': (
        "When a matched finding's change is judged, the margin is 1 lower, not below 0, if any finding "
        "already reported on this tooth or one numbered 1 away was 'worse' or 'new'."
    ),
    'CLOSEST': 'Of several possible old entries, only those nearest in depth are considered.',
    'REMEASURE': (
        'A finding is skipped and left out if a later one in the given list has the same tooth and kind.'
    ),
    'SHALLOW': (
        'A finding without a match, after all fallbacks, is left out, with no other effect, if its depth is '
        'at most the given margin.'
    ),
}
CHOICES = {
    'AT_MARGIN': (
        'On: A non-zero change equal to the margin is enough. Off: Only a change above the margin is '
        'enough.'
    ),
    'LAST_OLD': (
        'On: Of the old entries considered, the last listed is matched. Off: Of the old entries considered, '
        'the first listed is matched.'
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
def generate(rng, size):
    base = rng.choice([11, 21, 31, 41])
    teeth = range(base, base + min(8, 3 + size // 3))
    kinds = rng.sample(["caries", "pocket", "wear", "crack"], 2)
    previous = [(rng.choice(teeth), rng.choice(kinds), rng.randint(0, 5)) for _ in range(min(8, 2 + size // 2))]
    previous += [rng.choice(previous)[:2] + (rng.randint(1, 5),) for _ in range(rng.randint(0, 2))]
    findings = [(rng.choice(teeth), rng.choice(kinds), rng.randint(1, 6)) for _ in range(size)]
    return dict(previous=previous, findings=findings, margin=rng.choice([1, 2, 2, 2, 3]))
