# A model wrote this function with switches, from examples/subjects.txt:172.
SUMMARY = (
    'Decides which of the page numbers in `requests` a page bar shows. The bar starts empty, and requests '
    'are handled one by one. A request outside 1 to `pages`, or for a page already shown, is normally '
    'refused. Any other is normally accepted if there is room, which means that the bar with that page '
    'takes at most `slots` cells, and is refused if not. The bar lists its pages in rising order, with a 0 '
    'for each gap between two pages that are not neighbours. Returns the bar, and the refused requests in '
    'the order handled.'
)
RULES = {
    'CLAMP': (
        'Before any other rule or check, a request above `pages` is read as `pages`. If refused, it is '
        'listed as it was finally read.'
    ),
    'NUDGE': (
        'A request for a page already shown is read as the page after it, once, even if that is beyond '
        '`pages`. This comes after any other change to the request and before all checks. If refused, the '
        'request is listed with its new number.'
    ),
    'FILL': (
        'Whenever the bar is tested for room, each gap of exactly one page between two of its pages is '
        'first closed by adding the missing page. An added page takes a cell. If the test passes, the added '
        'page counts as shown, but not as an accepted request.'
    ),
    'NO_RUN': 'A request is refused if the two pages directly below it are both shown.',
    'EVICT': (
        'If more than one page is shown, a request that lacks only room is tested once more, without the '
        'most recently accepted page that is now shown. If the request fits that way, it is accepted, and '
        'the other page is removed without being listed as refused.'
    ),
    'CLOSE': (
        'After 2 requests in a row have been refused, the next one is refused without any check, and the '
        "count starts again at 0. Any rule that changes a request's number still acts before it is listed."
    ),
}
CHOICES = {
    'GAPS_COUNT': (
        'On: Each page and each 0 in the bar takes a cell. Off: Only the pages in the bar take cells, and a '
        '0 takes none.'
    ),
    'END_GAPS': (
        'On: A bar with pages ends in a 0 if its last page is below `pages`. Off: A bar never ends in a 0.'
    ),
    'START_GAPS': (
        'On: A bar with pages begins with a 0 if its first page is above 1. Off: A bar never begins with a '
        '0.'
    ),
    'FROM_END': 'On: Requests are handled from last to first. Off: Requests are handled from first to last.',
}

def accept_page_requests(requests: list[int], pages: int, slots: int) -> tuple[list[int], list[int]]:
    bar = []
    refused = []
    if EVICT:
        accepted = []
    if CLOSE:
        misses = 0
    for page in (requests[::-1] if FROM_END else requests):
        shown = {cell for cell in bar if cell}
        if CLAMP:
            page = min(page, pages)
        if NUDGE:
            if page in shown:
                page += 1
        if CLOSE:
            if misses == 2:
                misses = 0
                refused.append(page)
                continue
        tries = [shown | {page}] if 1 <= page <= pages and page not in shown else []
        if NO_RUN:
            if {page - 1, page - 2} <= shown:
                tries = []
        if EVICT:
            if tries and len(shown) > 1:
                tries += [tries[0] - {other} for other in [other for other in accepted if other in shown][-1:]]
        for chosen in tries:
            if FILL:
                chosen = chosen | {number + 1 for number in chosen if number + 2 in chosen}
            cells = []
            for number in sorted(chosen):
                if cells and number > cells[-1] + 1:
                    cells.append(0)
                cells.append(number)
            if START_GAPS:
                if cells[0] > 1:
                    cells.insert(0, 0)
            if END_GAPS:
                if cells[-1] < pages:
                    cells.append(0)
            if len(cells if GAPS_COUNT else chosen) <= slots:
                bar = cells
                if EVICT:
                    accepted.append(page)
                if CLOSE:
                    misses = 0
                break
        else:
            refused.append(page)
            if CLOSE:
                misses += 1
    return bar, refused


# The generator of its calls.
INPUTS = (
    '`requests` is a non-empty list of whole numbers of at least 0, which may repeat or be above `pages`, '
    'and `pages` and `slots` are whole numbers of at least 1.'
)


def draw_requests(rng, size, low, high):
    requests = []
    for _ in range(size):
        if requests and rng.random() < 0.45:
            requests.append(max(low, rng.choice(requests) + rng.choice([0, 1, 1, 2, -1])))
        else:
            requests.append(rng.randint(low, high))
    return requests


def generate(rng, size):
    pages = rng.randint(9, 14)
    return dict(requests=draw_requests(rng, size, 1, pages + 2), pages=pages, slots=rng.randint(4, 7))


def generate_wide(rng, size):
    pages = rng.choice([rng.randint(1, 8), rng.randint(9, 25), rng.randint(15, 50), rng.randint(50, 300)])
    requests = draw_requests(rng, size, 0, pages + 2 + pages // 8)
    requests = [rng.choice([1, pages]) if rng.random() < 0.1 else page for page in requests]
    return dict(requests=requests, pages=pages, slots=rng.randint(1, min(pages + 2, 7 + size // 2)))
