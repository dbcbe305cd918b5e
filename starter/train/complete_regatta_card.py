# A model wrote this function with switches, from examples/subjects.txt:122.
SUMMARY = (
    "Completes one boat's regatta card in a fleet of `fleet` boats. `places` lists its finishing places, "
    'with None for a missed race. A sailed race normally scores its place. A missed race scores a fill, '
    'which is normally worked out from given places, never from other fills. If no given place can be '
    'used, the fill is `fleet` + 1. Then, up to `discards` times, the highest score that may still be '
    'discarded is discarded. Returns (score, whether it is discarded) for each race, and the total of '
    'the scores kept.'
)
RULES = {
    'SECOND_MISS': 'A missed race directly after another missed race is filled with `fleet` + 1.',
    'COMEBACK': (
        'A sailed race directly after a missed race scores 1 less, but at least 1. Fills still use its given '
        'place.'
    ),
    'WIN_BONUS': 'A given place of 1 scores 0, whatever else applies. Fills still use the 1.',
    'KEEP_FINAL': 'The last race cannot be discarded.',
    'APART': 'A race next to a discarded race cannot be discarded.',
    'ONE_FILLED': 'Once a missed race has been discarded, no other missed race can be discarded.',
}
CHOICES = {
    'EARLIER_ONLY': (
        'On: A fill uses only the given places before its race. Off: A fill uses the given places of the '
        'whole card.'
    ),
    'AVERAGE': (
        'On: A fill is the average of the places it uses, rounded up. Off: A fill is the highest of the '
        'places it uses.'
    ),
    'FIRST_TIE': (
        'On: Of equal scores the earliest is discarded first. Off: Of equal scores the latest is discarded '
        'first.'
    ),
    'CAP': (
        'On: Before all else, a given place above `fleet` is read as `fleet`. Off: Before all else, a given '
        'place above `fleet` is read as a missed race.'
    ),
}

from typing import Optional


def complete_regatta_card(places: list[Optional[int]], fleet: int, discards: int) -> tuple[list[tuple[int, bool]], int]:
    places = [place if place is None or place <= fleet else (fleet if CAP else None) for place in places]
    scores = []
    for race, place in enumerate(places):
        score = place
        if place is None:
            known = [other for other in (places[:race] if EARLIER_ONLY else places) if other is not None]
            if SECOND_MISS:
                if race and places[race - 1] is None:
                    known = []
            if known:
                score = (sum(known) + len(known) - 1) // len(known) if AVERAGE else max(known)
            else:
                score = fleet + 1
        if COMEBACK:
            if place is not None and race and places[race - 1] is None:
                score = max(1, score - 1)
        if WIN_BONUS:
            if place == 1:
                score = 0
        scores.append(score)
    dropped = []
    for _ in range(discards):
        options = [race for race in range(len(scores)) if race not in dropped]
        if KEEP_FINAL:
            options = [race for race in options if race != len(scores) - 1]
        if APART:
            options = [race for race in options if race - 1 not in dropped and race + 1 not in dropped]
        if ONE_FILLED:
            if any(places[race] is None for race in dropped):
                options = [race for race in options if places[race] is not None]
        if options:
            dropped.append(max(options, key=lambda race: (scores[race], -race if FIRST_TIE else race)))
    return [(score, race in dropped) for race, score in enumerate(scores)], sum(scores) - sum(scores[race] for race in dropped)


# The generator of its calls.
INPUTS = (
    '`places` is a non-empty list whose entries are None or whole numbers of at least 1, which may '
    'repeat or exceed `fleet`, `fleet` is a whole number of at least 2, and `discards` is a whole number '
    'of at least 0.'
)


def generate(rng, size):
    fleet = rng.randint(4, 7)
    places = []
    for _ in range(size):
        place = rng.choice([1, 2, 3, fleet, rng.randint(1, fleet + 2), rng.randint(2, fleet + 2)])
        places.append(None if rng.random() < 0.33 else place)
    return dict(places=places, fleet=fleet, discards=rng.choice([1, 2, 2, 2, 3]))


def generate_wide(rng, size):
    fleet = rng.choice([2, 3, 6, 8, 10, 12, 18, 25, 40, 75])
    usual = [1, 2, fleet, fleet + rng.randint(1, 4), rng.randint(1, fleet)]
    missed = rng.choice([0.15, 0.3, 0.45])
    places = []
    for _ in range(size):
        place = rng.choice(usual) if rng.random() < 0.6 else rng.randint(1, fleet)
        places.append(None if rng.random() < missed else place)
    return dict(places=places, fleet=fleet, discards=rng.randint(0, 3 + size // 3))
