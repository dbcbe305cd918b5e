# A model wrote this function with switches, from examples/subjects.txt:218.
SUMMARY = (
    'Chooses from `panels` (scene, width, interest) for a preview page. The width left starts at '
    '`page_width`. Again and again, of the remaining panels that fit the width left, the one with the '
    'highest score is normally picked and uses up its width. This goes on until no panel counts as fitting. '
    "A panel's score is its interest unless a rule changes it. Returns (index from 0, scene, width used) "
    'for each pick.'
)
RULES = {
    'GUTTER': 'After each pick, 1 more of the page\'s width is used up.',
    'FRESH_SCENE': 'A panel scores 2 more if no panel of its scene has been picked.',
    'FLOW': 'A panel scores 2 more if it directly follows any picked panel in the input.',
    'VARY_WIDTH': (
        'Before scores are compared, panels with the same given width as the latest pick are set aside, if '
        'a panel of another width could be picked.'
    ),
    'CROP': (
        'When no panel fits and some width is left, the remaining panels at most twice as wide as the width '
        'left count as fitting. The pick among them uses just the width left. Ties and other rules still go '
        'by the given widths.'
    ),
    'NO_SPOILERS': (
        'Each pick discards the panels of its scene that stand more than 2 places after it in the input.'
    ),
}
CHOICES = {
    'EXACT': (
        'On: A panel fits if it is at most as wide as the width left. Off: A panel fits only if it is '
        'narrower than the width left.'
    ),
    'WIDE_TIES': (
        'On: With equal scores the wider panel wins. Off: With equal scores the narrower panel wins.'
    ),
    'EARLY_TIES': (
        'On: With equal score and width the earlier panel wins. Off: With equal score and width the later '
        'panel wins.'
    ),
    'STORY_ORDER': 'On: The result is in input order. Off: The result is in order of picking.',
}

def pick_preview_panels(panels: list[tuple[str, int, int]], page_width: int) -> list[tuple[int, str, int]]:
    pool = list(range(len(panels)))
    left = page_width
    picks = []
    while True:
        options = [i for i in pool if (panels[i][1] <= left if EXACT else panels[i][1] < left)]
        if CROP:
            if left > 0:
                options = options or [i for i in pool if panels[i][1] <= 2 * left]
        if not options:
            break
        if VARY_WIDTH:
            if picks:
                options = [i for i in options if panels[i][1] != panels[picks[-1][0]][1]] or options
        scores = {i: panels[i][2] for i in options}
        if FRESH_SCENE:
            for i in options:
                if all(scene != panels[i][0] for _, scene, _ in picks):
                    scores[i] += 2
        if FLOW:
            for index, _, _ in picks:
                if index + 1 in scores:
                    scores[index + 1] += 2
        best = max(options, key=lambda i: (scores[i], panels[i][1] if WIDE_TIES else -panels[i][1], -i if EARLY_TIES else i))
        scene, width, _ = panels[best]
        if CROP:
            width = min(width, left)
        picks.append((best, scene, width))
        pool.remove(best)
        left -= width
        if GUTTER:
            left -= 1
        if NO_SPOILERS:
            pool = [i for i in pool if panels[i][0] != scene or i <= best + 2]
    return sorted(picks) if STORY_ORDER else picks


# The generator of its calls.
INPUTS = (
    '`panels` is a non-empty list, with repeats allowed, of triples of a lower-case word, a whole width of '
    'at least 1 and a whole interest of at least 0, and `page_width` is a whole number of at least 1.'
)


def generate(rng, size):
    scenes = rng.sample(["roof", "chase", "lab", "cafe", "duel"], rng.randint(2, 3))
    panels = [(rng.choice(scenes), rng.choice([2, 2, 3, 3, 4, 5]), rng.randint(1, 4)) for _ in range(size)]
    return dict(panels=panels, page_width=rng.randint(6, 9 + size))


def generate_wide(rng, size):
    scenes = ["harbour", "rescue", "flashback", "finale", "train", "storm", "market", "courtroom", "dream"]
    scenes = rng.sample(scenes, rng.randint(1, 6))
    scale = rng.choice([1, 1, 2, 4, 10, 25])
    widths = [rng.randint(1, 6) * scale for _ in range(3)] + [rng.randint(1, 6 * scale)]
    low = rng.choice([0, 0, 3, 6, 15, 80])
    high = low + rng.choice([3, 4, 8])
    panels = [(rng.choice(scenes), rng.choice(widths), rng.randint(low, high)) for _ in range(size)]
    page_width = rng.randint(1, 10 + 2 * size) * scale + rng.choice([0, rng.randrange(scale)])
    return dict(panels=panels, page_width=page_width)
