# A model wrote this function with switches, from examples/subjects.txt:172.
SUMMARY = (
    'Decides which requested page numbers a page bar shows. Requests are handled one by one; one '
    'outside 1 to pages, or already shown, is refused, and any other is accepted if the bar then still '
    'has at most slots cells. The bar lists its pages in rising order, with a 0 for each gap between '
    'two pages that are not neighbours. Returns the bar, and the refused requests in the order handled.'
)
RULES = {
    'CLAMP': 'A request above pages is read as pages before all checks, and is listed so if it is refused.',
    'NUDGE': (
        'After any lowering to pages and before all checks, a request for a page already shown is read as '
        'the page after it, once, even if that is beyond pages, and is listed so if it is refused.'
    ),
    'FILL': (
        'In every try, before cells are counted, a gap of exactly one page between two shown pages is '
        'closed by showing that page, which takes a cell and counts as shown but not as an accepted '
        'request.'
    ),
    'NO_RUN': 'A request is refused if the two pages directly below it are both shown.',
    'EVICT': (
        'A request that lacks only room is tried once more without the most recently accepted page that is '
        'now shown, unless just one page is shown; if it then fits, that page is removed without being '
        'listed as refused.'
    ),
    'CLOSE': (
        'After 2 requests in a row have been refused, the next one is refused without any check, listed as '
        'it is read after any adjustment, and the count starts again at 0.'
    ),
}
CHOICES = {
    'GAPS_COUNT': 'On: Each 0 takes a cell. Off: Only pages take cells.',
    'END_GAPS': (
        'On: A bar with pages also ends in a 0 if its last page is below pages. Off: A bar never ends in a '
        '0.'
    ),
    'START_GAPS': (
        'On: A bar with pages also begins with a 0 if its first page is above 1. Off: A bar never begins '
        'with a 0.'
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
def generate(rng, size):
    pages = rng.randint(9, 14)
    requests = []
    for _ in range(size):
        requests.append(max(1, rng.choice(requests) + rng.choice([0, 1, 1, 2, -1])) if requests and rng.random() < 0.45 else rng.randint(1, pages + 2))
    return dict(requests=requests, pages=pages, slots=rng.randint(4, 7))
