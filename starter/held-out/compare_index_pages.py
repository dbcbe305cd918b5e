# A model wrote this function with switches, from examples/subjects.txt:62.
SUMMARY = (
    'Compares the `pages` of an index entry with the `old_pages` of the previous edition. The distinct '
    'pages are joined into ranges, from lowest to highest. Normally a page extends the current range if '
    'it directly follows it and the range stays within the limit `longest`; otherwise it starts a new '
    'range. Then the ranges are handled one by one, and each normally claims the still unclaimed distinct '
    'old pages that lie in it. Returns (first page, last page, claimed pages in rising order) for each '
    'range in the order handled, and the distinct old pages left unclaimed.'
)
RULES = {
    'BRIDGE': (
        'A page may extend a range across exactly one missing page, if the missing page is an old page. The '
        'limit `longest` still holds.'
    ),
    'REPEAT_STARTS': 'A page that is listed more than once in `pages` always starts a new range.',
    'SPLIT_PAIR': (
        'A range whose last page is 1 above its first is split into two single pages, unless both are old '
        'pages. This comes after all joining and before the ranges are put in order for handling.'
    ),
    'NEIGHBOUR': (
        'A range that finds no unclaimed old page inside it claims the pages 1 below its first and 1 above '
        'its last, where these are unclaimed old pages. They may lie in another range.'
    ),
    'CATCH_UP': (
        'A range claims every unclaimed old page strictly between itself and the range handled directly '
        'before, if that range claimed nothing. The pages may lie in other ranges. They are added after the '
        "range's other claims have been found, and count toward any limit on the number of claims."
    ),
    'AT_MOST_TWO': (
        'Of all the pages that a range would claim for any reason, it takes only the 2 lowest; the others '
        'stay unclaimed.'
    ),
}
CHOICES = {
    'COUNT_PAGES': (
        "On: A range may cover at most `longest` pages, both ends included. Off: A range's last page may be "
        'at most `longest` above its first.'
    ),
    'WIDE_FIRST': (
        'On: Wider ranges are handled before narrower ones, whatever their page numbers. Off: The width of a '
        'range plays no part in the order of handling.'
    ),
    'FROM_BACK': (
        'On: Unless their widths decide the order, ranges with higher pages are handled before those with '
        'lower pages. Off: Unless their widths decide the order, ranges with lower pages are handled before '
        'those with higher pages.'
    ),
    'SORT_REST': (
        'On: The unclaimed old pages are returned in rising order. Off: The unclaimed old pages are returned '
        'in order of first appearance in `old_pages`.'
    ),
}

def compare_index_pages(pages: list[int], old_pages: list[int], longest: int) -> tuple[list[tuple[int, int, list[int]]], list[int]]:
    ranges = []
    for page in sorted(set(pages)):
        joins = False
        if ranges:
            first, last = ranges[-1]
            joins = page == last + 1
            if BRIDGE:
                if page == last + 2 and last + 1 in old_pages:
                    joins = True
            if REPEAT_STARTS:
                if pages.count(page) > 1:
                    joins = False
            if (page - first + 1 if COUNT_PAGES else page - first) > longest:
                joins = False
        if joins:
            ranges[-1] = (first, page)
        else:
            ranges.append((page, page))
    if SPLIT_PAIR:
        for first, last in list(ranges):
            if last == first + 1 and not (first in old_pages and last in old_pages):
                at = ranges.index((first, last))
                ranges[at:at + 1] = [(first, first), (last, last)]
    if FROM_BACK:
        ranges.reverse()
    if WIDE_FIRST:
        ranges.sort(key=lambda span: span[0] - span[1])
    rest = list(dict.fromkeys(old_pages))
    report = []
    for first, last in ranges:
        claimed = [page for page in rest if first <= page <= last]
        if NEIGHBOUR:
            if not claimed:
                claimed = [page for page in rest if page in (first - 1, last + 1)]
        if CATCH_UP:
            if report and not report[-1][2]:
                low, high = min(last, report[-1][1]), max(first, report[-1][0])
                claimed += [page for page in rest if low < page < high and page not in claimed]
        claimed.sort()
        if AT_MOST_TWO:
            claimed = claimed[:2]
        rest = [page for page in rest if page not in claimed]
        report.append((first, last, claimed))
    return report, sorted(rest) if SORT_REST else rest


# The generator of its calls.
INPUTS = (
    '`pages` is a non-empty list and `old_pages` a possibly empty list of whole numbers of at least 1, '
    'both in any order and with repeats, and `longest` is a whole number of at least 1.'
)


def generate(rng, size):
    top = size + rng.randint(3, 7)
    pages = [rng.randint(1, top) for _ in range(size)]
    if rng.random() < 0.6:
        run = min(size, rng.randint(3, 5))
        start = rng.randint(1, top - run)
        pages[:run] = range(start, start + run)
        rng.shuffle(pages)
    old_pages = [rng.randint(1, top) for _ in range(rng.randint(2, min(top, 12)))]
    return {"pages": pages, "old_pages": old_pages, "longest": rng.randint(2, 4)}


def generate_wide(rng, size):
    longest = rng.choice([1, 2, 3, 5, 5, 6, 7, 8, 10])
    first = page = rng.choice([1, 1, 20, 95, 240, 1010])
    pages = []
    while len(pages) < size:
        run = rng.choice([1, 1, 2, 2, 3, longest + 1, longest + 2])
        pages += range(page, page + run)
        page += run + rng.choice([1, 1, 2, 4, 12])
        if rng.random() < 0.3:
            pages.append(rng.choice(pages))
    pages = pages[:size]
    old_pages = []
    for _ in range(rng.randint(0, size + 4)):
        old_pages.append(max(1, rng.choice([rng.choice(pages) + rng.randint(-1, 2), rng.randint(first, page)])))
    if rng.random() < 0.7:
        rng.shuffle(pages)
    return {"pages": pages, "old_pages": old_pages, "longest": longest}
