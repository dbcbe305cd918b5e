# A model wrote this function with switches, from examples/subjects.txt:79.
SUMMARY = (
    "Replays `answers` (card, correct) on a flashcard trainer's `boxes`, which are lists of distinct "
    'cards from the lowest box to the highest. Normally a correct answer moves the card one box up, but '
    'not past the highest. A wrong one normally moves it down, but not past the lowest. The card is '
    'taken out and put in anew even if its box stays the same. Answers for unknown cards are ignored. '
    'Returns the boxes.'
)
RULES = {
    'ECHO': (
        'A correct answer is ignored entirely if the answer directly before it in `answers` is for the same '
        'card.'
    ),
    'STREAK': (
        "A correct answer moves the card 2 boxes up, but not past the highest, if that card's previous "
        'answer was correct too. Ignored answers do not count.'
    ),
    'GRACE': (
        'The first wrong answer for each card does not move it down, but puts it anew into the box that it '
        'is in.'
    ),
    'RELEARN': (
        "A correct answer does not move the card up if that card's previous answer was wrong, but puts it "
        'anew into the box that it is in. Ignored answers do not count.'
    ),
    'RETIRE': (
        'A card in the highest box leaves the boxes with any correct answer that is not ignored, whatever '
        'else applies. The card is unknown from then on.'
    ),
    'SWAP': (
        'When a card moves to a higher box, its old and new box are compared without it. If the new box '
        'holds more cards, the card at its front first moves to the end of the old box.'
    ),
}
CHOICES = {
    'RESET': 'On: Moving down takes a card to the lowest box. Off: Moving down takes a card one box lower.',
    'WRONG_FRONT': (
        'On: A wrongly answered card is put at the front of its box. Off: A wrongly answered card is put at '
        'the end of its box.'
    ),
    'RIGHT_FRONT': (
        'On: A correctly answered card is put at the front of its box. Off: A correctly answered card is put '
        'at the end of its box.'
    ),
    'LEARN_NEW': (
        'On: A card that was never in the boxes is not unknown, but is added to the lowest box just before '
        'its first answer. Off: A card that was never in the boxes is unknown.'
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
INPUTS = (
    '`boxes` is a non-empty list of lists, which may be empty, of lower-case words that each occur only '
    'once in all, and `answers` is a non-empty list of pairs of a lower-case word, which may repeat or '
    'be in no box, and True or False.'
)


def generate(rng, size):
    cards = rng.sample(["cat", "dog", "sun", "sea", "red", "one", "egg", "map"], 7)
    boxes = [[] for _ in range(rng.randint(4, 5))]
    for card in cards[1:]:
        rng.choice(boxes).append(card)
    asked = cards[1:3 + size // 6] * 2 + cards[:1]
    return dict(boxes=boxes, answers=[(rng.choice(asked), rng.random() < 0.6) for _ in range(size)])


def generate_wide(rng, size):
    words = "apple bridge window go river mountain bread umbrella horse kitchen blue yesterday key garden winter"
    words += " teacher cloud ox butterfly milk street library spoon friend"
    cards = rng.sample(words.split(), rng.choice([3, 6, 10, 14, 19, 24]))
    boxes = [[] for _ in range(rng.choice([1, 2, 3, 3, 4, 6, 7, 9]))]
    for card in cards[2:]:
        rng.choice(boxes).append(card)
    asked = cards[2:rng.randint(4, 5 + size // 4)] * 3 + cards[:2]
    skill = rng.choice([0.5, 0.65, 0.8])
    return dict(boxes=boxes, answers=[(rng.choice(asked), rng.random() < skill) for _ in range(size)])
