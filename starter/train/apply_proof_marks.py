# A model wrote this function with switches, from examples/subjects.txt:66.
SUMMARY = (
    "Applies a proofreader's `marks` (action, position) in order to a line of `words`. Positions count "
    'from 0, and a mark that points at no present word is ignored. Unless a rule says otherwise, the '
    "marks work as follows. A 'delete' removes the word, and a 'capital' puts all or part of it in upper "
    "case. A 'swap' exchanges the word with its neighbour. A 'join' makes one word of it and its "
    "neighbour, in their order on the line. A 'swap' or 'join' is ignored if there is no neighbour. "
    'Returns the words.'
)
RULES = {
    'DITTO': (
        'A mark that, as written, equals the mark directly before it points 1 position further than the '
        'earlier mark pointed. This holds even if the earlier mark was ignored.'
    ),
    'TOGGLE': "A 'capital' mark that would leave its word unchanged puts the whole word in lower case.",
    'KEEP_STOP': (
        "When a deleted word ends in ',' or '.', that sign is added to the end of the word before it, if "
        "there is one and it ends in neither ',' nor '.'."
    ),
    'PASS_CAPITAL': (
        'When a deleted word begins with a capital, the word after it, if any, gets a capital first letter.'
    ),
    'HYPHEN': "A 'join' puts '-' between the two words if both are longer than 2 characters.",
    'PROTECT': (
        "A 'delete' mark is ignored if its word has ever been changed by a 'capital' mark, been either word "
        'of a swap or been made by a join.'
    ),
}
CHOICES = {
    'ORIGINAL': (
        'On: Positions refer to the original list and follow their words. A joined word answers only to the '
        'position of the word that was marked. Off: Positions refer to the list as it is when the mark is '
        'applied.'
    ),
    'NEXT': (
        "On: A word's neighbour is the word now after it. Off: A word's neighbour is the word now before it."
    ),
    'WHOLE': (
        "On: A 'capital' mark puts the whole word in upper case. Off: A 'capital' mark puts only the first "
        'character in upper case, and leaves the rest as it is.'
    ),
    'RING': (
        "On: For a 'swap', a line of several words is a ring, in which the first word comes after the last. "
        "Off: A 'swap' does not reach round the ends of the line."
    ),
}

from typing import Literal


def apply_proof_marks(words: list[str], marks: list[tuple[Literal["delete", "capital", "swap", "join"], int]]) -> list[str]:
    line = [[place, word] for place, word in enumerate(words)]
    if DITTO:
        previous, shift = None, 0
    if PROTECT:
        touched = set()
    for action, position in marks:
        if DITTO:
            shift = shift + 1 if (action, position) == previous else 0
            previous = (action, position)
            position += shift
        places = [place for place, _ in line] if ORIGINAL else range(len(line))
        if position not in places:
            continue
        index = places.index(position)
        place, word = line[index]
        if action == "delete":
            if PROTECT:
                if place in touched:
                    continue
            del line[index]
            if KEEP_STOP:
                if index and word.endswith((",", ".")) and not line[index - 1][1].endswith((",", ".")):
                    line[index - 1][1] += word[-1]
            if PASS_CAPITAL:
                if word[:1].isupper() and index < len(line):
                    line[index][1] = line[index][1][:1].upper() + line[index][1][1:]
        elif action == "capital":
            changed = word.upper() if WHOLE else word[:1].upper() + word[1:]
            if TOGGLE:
                if changed == word:
                    changed = word.lower()
            line[index][1] = changed
            if PROTECT:
                if changed != word:
                    touched.add(place)
        else:
            other = index + 1 if NEXT else index - 1
            if RING:
                if action == "swap" and len(line) > 1:
                    other %= len(line)
            if other not in range(len(line)):
                continue
            if PROTECT:
                touched.update((place, line[other][0]))
            if action == "swap":
                line[index], line[other] = line[other], line[index]
            else:
                first, second = line[min(index, other)][1], line[max(index, other)][1]
                if HYPHEN:
                    if len(first) > 2 and len(second) > 2:
                        first += "-"
                line[index][1] = first + second
                del line[other]
    return [word for _, word in line]


# The generator of its calls.
INPUTS = (
    '`words` is a non-empty list of words made of ASCII letters in any case, each perhaps ending in one '
    "of , . ? and !, and `marks` is a non-empty list of pairs, which may repeat, of 'delete', 'capital', "
    "'swap' or 'join' and a whole number of at least 0, which may lie beyond the end of `words`."
)


def generate(rng, size):
    sentences = [
        "The old dog ran.", "Ann, sit down.", "OK, see you.", "Now, Bob, run.", "Yes, I saw Tom.", "US teams won.",
        "Well, it is red.", "Sam had tea, too.", "So, Jo got a TV.", "We met Kim.",
    ]
    words = " ".join(rng.sample(sentences, len(sentences))).split()[:size]
    spots = [0, size - 1, rng.randrange(size), rng.randrange(size), rng.randint(0, size)]
    marks = []
    for _ in range(rng.randint(2, 6)):
        if marks and rng.random() < 0.15:
            marks.append(marks[-1])
        else:
            marks.append((rng.choice(["delete", "delete", "capital", "swap", "join"]), rng.choice(spots)))
    return dict(words=words, marks=marks)


def generate_wide(rng, size):
    sentences = [
        "Yesterday, Maria walked home.", "However, the NATO meeting ended early.", "Did Christopher call?",
        "Please bring bread, cheese, and apples.", "I left my iPhone in Lisbon.", "What a wonderful morning!",
        "Later, UNESCO published its report.", "Thank you, Doctor Okafor.", "Trains stop here, usually.",
        "Nobody answered, unfortunately.", "Dear Yusuf, welcome aboard.",
    ]
    words = " ".join(rng.sample(sentences, len(sentences))).split()[:size]
    spots = [0, size - 1, rng.randint(size - 1, size + 2)] + [rng.randrange(size) for _ in range(2 + size // 5)] * 2
    marks = []
    for _ in range(rng.randint(1, 5 + size // 2)):
        if marks and rng.random() < 0.2:
            marks.append(marks[-1])
        else:
            marks.append((rng.choice(["delete", "delete", "capital", "swap", "join"]), rng.choice(spots)))
    return dict(words=words, marks=marks)
