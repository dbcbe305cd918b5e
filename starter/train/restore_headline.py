# A model wrote this function with switches, from examples/subjects.txt:64.
SUMMARY = (
    'Restores the capitals of `headline` from `known`, a list of spellings seen in print. The headline is '
    'put in lower case and split at whitespace. A word is compared and measured without its trailing '
    'colons, which are put back afterwards. A word is known if it equals a spelling in `known`, ignoring '
    'case. A word is short or long by its length, judged by `short`. Unless a rule says otherwise, a '
    'known word takes one of its spellings, a short unknown word stays in lower case, and a long unknown '
    'word gets a capital first letter. Returns the words joined by single spaces.'
)
RULES = {
    'MAJORITY': (
        'Of the spellings that a word could take, only those listed most often in exactly that form remain. '
        'Tied spellings all remain, with every entry in its listed place. This also goes for spellings that a '
        'word gets from another form of itself.'
    ),
    'PLURAL': (
        "A word that ends in 's' and has no spelling in `known` uses the spellings of the word without that "
        "'s', each with a small 's' added. It counts as known if there are any."
    ),
    'OPENER': (
        'The first word, and each word after a word that ends in a colon, gets a capital first letter '
        'whatever else applies. Its other letters stay as they would be otherwise.'
    ),
    'SHORT_RUN': (
        'A short unknown word gets a capital first letter if the word directly before it was written with a '
        'small first letter.'
    ),
    'NAME_RUN': (
        'An unknown word, short or long, is written wholly in capitals if the word directly before it is '
        "known and ended up wholly in capitals, even across a colon. Any rule that repeats a word's earlier "
        'form overrides this.'
    ),
    'STICK': (
        'A word that has occurred earlier in the headline is written as it ended up the first time, whatever '
        'its spellings, length or neighbours. It still gets any capital first letter that is due to its '
        'standing first, last or after a colon.'
    ),
}
CHOICES = {
    'LATEST': (
        'On: Of several spellings that a word may take, the one listed last is taken. Off: Of several '
        'spellings that a word may take, the one listed first is taken.'
    ),
    'INCLUSIVE': (
        'On: A word is short if it has at most `short` characters. Off: A word is short if it has fewer than '
        '`short` characters.'
    ),
    'CLOSER': (
        'On: The last word gets a capital first letter whatever else applies, and its other letters stay as '
        'they would be otherwise. Off: The last word is treated like any other.'
    ),
    'EACH_PART': (
        'On: A long unknown word gets a capital after each hyphen as well as at its start. Off: A hyphen in a '
        'long unknown word causes no capital after it.'
    ),
}

def restore_headline(headline: str, known: list[str], short: int) -> str:
    tokens = headline.lower().split()
    written = []
    if NAME_RUN:
        after_name = False
    if STICK:
        first_forms = {}
    for token in tokens:
        word = token.rstrip(":")
        options = [form for form in known if form.lower() == word]
        if PLURAL:
            if not options and word.endswith("s"):
                options = [form + "s" for form in known if form.lower() == word[:-1]]
        if MAJORITY:
            options = [form for form in options if options.count(form) == max(map(options.count, options))]
        if options:
            text = options[-1] if LATEST else options[0]
        elif (len(word) <= short if INCLUSIVE else len(word) < short):
            text = word
            if SHORT_RUN:
                if written and written[-1][:1].islower():
                    text = word.capitalize()
        else:
            text = "-".join(part.capitalize() for part in word.split("-")) if EACH_PART else word.capitalize()
        if NAME_RUN:
            if after_name and not options:
                text = word.upper()
        if STICK:
            text = first_forms.get(word, text)
        if OPENER:
            if not written or written[-1].endswith(":"):
                text = text[:1].upper() + text[1:]
        if CLOSER:
            if len(written) == len(tokens) - 1:
                text = text[:1].upper() + text[1:]
        if STICK:
            first_forms.setdefault(word, text)
        if NAME_RUN:
            after_name = bool(options) and text.isupper()
        written.append(text + token[len(word):])
    return " ".join(written)


# The generator of its calls.
INPUTS = (
    '`headline` is a non-empty text of words with single spaces between them, made of letters in any case '
    'and inner hyphens, and a word may end in a colon; `known` is a possibly empty list of words of '
    'letters in any case, repeats allowed; `short` is a whole number of at least 1.'
)


def draw(rng, size, subjects, verbs, objects):
    text, step = rng.choice(subjects), 0
    while len(text.split()) < size:
        if step % 2 == 0:
            text += f" {rng.choice(verbs)} {rng.choice(objects)}"
        else:
            text += rng.choice([": ", ": ", " as ", " with "]) + rng.choice(subjects)
        step += 1
    if step % 2 == 0:
        text += rng.choice(["", " " + rng.choice(objects), " to go", " to opt in", " to hold on", " to step up"])
    return text


def generate(rng, size):
    subjects = ["mp", "mp", "mps", "mps", "who", "who", "the who", "top mp", "tax mp"]
    objects = ["tax vote", "u-turn", "run-off", "tax row", "who plan", "mp pay"]
    headline = draw(rng, size, subjects, ["in", "to back", "set for", "to vote on", "hit by"], objects)
    known = [rng.choice(["MP", "MP", "Mp", "mp"]) for _ in range(rng.randint(1, 3))]
    known += [rng.choice(["WHO", "WHO", "Who", "who"]) for _ in range(rng.randint(0, 4))]
    rng.shuffle(known)
    return {"headline": headline, "known": known, "short": rng.randint(2, 4)}


def generate_wide(rng, size):
    pool = ["NASA", "EU", "CEO", "NGO", "eBay", "YouTube", "UNESCO", "MEP", "McLaren", "GP", "PayPal", "UN"]
    names = rng.sample(pool, rng.randint(2, 5))
    subjects = [name + rng.choice(["", "", " chief"]) for name in names] + [name + "s" for name in names[:2]]
    verbs = ["under fire over", "to investigate", "warned about", "hit by a", "to rule against", "close to"]
    objects = ["cover-up", "budget freeze", "out-of-court deal", "takeover", "data leak", "compensation claim"]
    headline = draw(rng, size, subjects, verbs, objects + [names[0] + " agreement"])
    known = []
    for name in names if rng.random() < 0.95 else []:
        known += rng.choices([name, name, name.upper(), name.title(), name.lower()], k=rng.randint(1, 6))
    rng.shuffle(known)
    headline = rng.choice([headline.lower(), headline.upper(), headline.title(), headline])
    return {"headline": headline, "known": known, "short": rng.choice([1, 2, 3, 4, 5, 5, 6, 7, 8])}
