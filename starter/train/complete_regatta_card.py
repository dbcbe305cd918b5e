# A model wrote this function with switches, from examples/subjects.txt:122.
SUMMARY = (
    "Completes one boat's regatta card, a list of finishing places with None for a missed race, in a "
    'fleet of the given size. A race scores its place, and a missed race is filled from the given '
    'places, never from other fills, or with fleet plus 1 if none can be used. Then, up to discards '
    'times, the highest score that may still be discarded is discarded. Returns (score, whether it is '
    'discarded) for each race, and the total of the scores kept.'
)
RULES = {
    'SECOND_MISS': 'A missed race directly after another missed race is filled with fleet plus 1.',
    'COMEBACK': (
        'A sailed race directly after a missed race scores 1 less, but at least 1; fills still use its '
        'given place.'
    ),
    'WIN_BONUS': 'A given place of 1 scores 0, whatever else applies; fills still use the 1.',
    'KEEP_FINAL': 'The last race cannot be discarded.',
    'APART': 'A race next to a discarded race cannot be discarded.',
    'ONE_FILLED': 'Once a filled race has been discarded, no other filled race can be.',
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
        'On: A given place above fleet is read as fleet, before all else. Off: A given place above fleet is '
        'read as a missed race, before all else.'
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
def generate(rng, size):
    fleet = rng.randint(4, 7)
    places = [None if rng.random() < 0.33 else rng.choice([1, 2, 3, fleet, rng.randint(1, fleet + 2), rng.randint(2, fleet + 2)]) for _ in range(size)]
    return dict(places=places, fleet=fleet, discards=rng.choice([1, 2, 2, 2, 3]))
