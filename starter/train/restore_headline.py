# A model wrote this function with switches, from examples/subjects.txt:64.
SUMMARY = (
    'Restores the capitals of a headline from known, a list of spellings seen in print. The headline is '
    'split at whitespace and put in lower case; a word is looked up and measured without its trailing '
    'colons, which are put back afterwards. A word that equals a known spelling, ignoring case, takes '
    'such a spelling. Any other word stays in lower case if it is short, as measured by short, and '
    'otherwise gets a capital first letter. Returns the words joined by spaces.'
)
RULES = {
    'MAJORITY': (
        'Of the known spellings that match a word, also by way of a plural, only those listed most often in '
        'exactly that form are considered; tied ones all stay, in listed order.'
    ),
    'PLURAL': (
        "A word that ends in 's' and has no known spelling takes the spellings of the word without that "
        "'s', with 's' added, and counts as known if there are any."
    ),
    'OPENER': (
        'The first word and each word after a word that ends in a colon get a capital first letter, '
        'whatever else applies; their other letters stay as they are.'
    ),
    'SHORT_RUN': (
        'A short unknown word gets a capital first letter if the word directly before it was written with a '
        'small first letter.'
    ),
    'NAME_RUN': (
        'An unknown word, short or long, is written wholly in capitals if the word directly before it was '
        'known and was finally written wholly in capitals, even across a colon; a rule that repeats a '
        "word's earlier form overrides this."
    ),
    'STICK': (
        'A word that has occurred earlier in the headline is written as it was finally written the first '
        'time, instead of by lookup, length or neighbours; only a capital owed to an opening or closing '
        'position is still added.'
    ),
}
CHOICES = {
    'LATEST': (
        'On: Of the known spellings considered, the last listed is taken. Off: Of the known spellings '
        'considered, the first listed is taken.'
    ),
    'INCLUSIVE': (
        'On: A word of at most short characters is short. Off: A word of fewer than short characters is '
        'short.'
    ),
    'CLOSER': (
        'On: The last word gets a capital first letter, whatever else applies; its other letters stay as '
        'they are. Off: The last word is treated like any other.'
    ),
    'EACH_PART': (
        'On: A long unknown word also gets a capital after each hyphen. Off: A long unknown word gets no '
        'extra capital after a hyphen.'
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
def generate(rng, size):
    pool = ["mp", "mp", "mps", "who", "who", "of", "in", "to", "the", "tax", "vote", "u-turn", "run-off"]
    words = [rng.choice(pool) + (":" if rng.random() < 0.12 else "") for _ in range(size)]
    known = [rng.choice(["MP", "MP", "Mp", "mp"]) for _ in range(rng.randint(1, 3))]
    known += [rng.choice(["WHO", "WHO", "Who", "who"]) for _ in range(rng.randint(0, 4))]
    rng.shuffle(known)
    return {"headline": " ".join(words), "known": known, "short": rng.randint(2, 4)}
