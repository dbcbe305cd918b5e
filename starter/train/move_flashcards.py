# A model wrote this function with switches, from examples/subjects.txt:79.
SUMMARY = (
    "Replays answers (card, correct) on a flashcard trainer's boxes, which are lists of distinct cards "
    'from lowest box to highest. A correct answer moves the card one box up, at most to the highest, '
    'and a wrong one moves it down, at least to the lowest; the card is always taken out and put in '
    'anew. Answers for unknown cards are ignored. Returns the boxes.'
)
RULES = {
    'ECHO': (
        'A correct answer is ignored entirely if the answer directly before it in the input is for the same '
        'card.'
    ),
    'STREAK': (
        "A correct answer moves the card 2 boxes up, at most to the highest, if that card's previous "
        'counted answer was also correct.'
    ),
    'GRACE': 'The first wrong answer of each card puts it anew into the box that it is in.',
    'RELEARN': (
        'A correct answer puts the card anew into the box that it is in if its previous counted answer was '
        'wrong.'
    ),
    'RETIRE': (
        'A card answered correctly while in the highest box leaves the boxes, whatever else applies, and is '
        'unknown from then on.'
    ),
    'SWAP': (
        'When a card enters a higher box that, without it, holds more cards than the box it left now does, '
        'the card at the front of the higher box first moves to the end of the box that was left.'
    ),
}
CHOICES = {
    'RESET': 'On: Moving down takes a card to the lowest box. Off: Moving down takes a card one box lower.',
    'WRONG_FRONT': (
        'On: A wrongly answered card is put at the front of its box. Off: A wrongly answered card is put at '
        'the end of its box.'
    ),
    'RIGHT_FRONT': (
        'On: A correctly answered card is put at the front of its box. Off: A correctly answered card is '
        'put at the end of its box.'
    ),
    'LEARN_NEW': (
        'On: A card that was never in the boxes is not unknown, but starts in the lowest box just before '
        'its first counted answer. Off: A card that was never in the boxes is unknown.'
    ),
}

def move_flashcards(boxes: list[list[str]], answers: list[tuple[str, bool]]) -> list[list[str]]:
    result = [list(box) for box in boxes]
    if STREAK or RELEARN:
        last = {}
    if GRACE:
        forgiven = set()
    if LEARN_NEW:
        seen = {card for box in boxes for card in box}
    if ECHO:
        answers = [answer for index, answer in enumerate(answers) if not (index and answer[1] and answers[index - 1][0] == answer[0])]
    for card, correct in answers:
        if LEARN_NEW:
            if result and card not in seen:
                seen.add(card)
                result[0].append(card)
        level = next((index for index, box in enumerate(result) if card in box), None)
        if level is None:
            continue
        result[level].remove(card)
        if RETIRE:
            if correct and level == len(result) - 1:
                continue
        if correct:
            target = level + 1
        else:
            target = 0 if RESET else max(0, level - 1)
        if STREAK:
            if correct and last.get(card):
                target += 1
        if RELEARN:
            if correct and last.get(card) is False:
                target = level
        if GRACE:
            if not correct and card not in forgiven:
                forgiven.add(card)
                target = level
        if STREAK or RELEARN:
            last[card] = correct
        target = min(target, len(result) - 1)
        if SWAP:
            if target > level and len(result[target]) > len(result[level]):
                result[level].append(result[target].pop(0))
        if correct:
            place = 0 if RIGHT_FRONT else len(result[target])
        else:
            place = 0 if WRONG_FRONT else len(result[target])
        result[target].insert(place, card)
    return result


# The generator of its calls.
def generate(rng, size):
    cards = rng.sample(["cat", "dog", "sun", "sea", "red", "one", "egg", "map"], 7)
    boxes = [[] for _ in range(rng.randint(4, 5))]
    for card in cards[1:]:
        rng.choice(boxes).append(card)
    asked = cards[1:3 + size // 6] * 2 + cards[:1]
    return dict(boxes=boxes, answers=[(rng.choice(asked), rng.random() < 0.6) for _ in range(size)])
