SUMMARY = "Lists the letters of the word."
RULES = {
    "UPPER": "They are in upper case.",
    "SKIP_LAST": "The last letter is left out.",
    "REVERSE": "The order is reversed.",
    "TWICE": "The list comes twice.",
    "JOIN": "They are joined by '-'.",
}


def letter_view(word):
    if UPPER:
        word = word.upper()
    letters = list(word)
    if SKIP_LAST:
        letters = letters[:-1]
    if REVERSE:
        letters = letters[::-1]
    if TWICE:
        letters = letters * 2
    return "-".join(letters) if JOIN else letters


INPUTS = "`word` is a lower-case word of 3 or more letters."
ALL_WORDS = (
    "sand snow tea home law team face hat bag cat salt wolf ear rich long star safe oil web sky pig hill door hen "
    "gas blue note war road warm map sea ship glad hand iron view high cake fire book park fish car fan dog egg "
    "red box pot duck mud time town owl bank new hot king mail van rock ring dark desk wave year land nest page "
    "kind net jam key gift news city corn milk song cold mind word tree rain zone old toy bird main ink lake kid "
    "farm lamp game low fast path tall wild gate fox pink pen moon gold leg bed day apple bread chair dream earth "
    "field glass house light money night paper queen river stone table water young music plant"
).split()
MORE_WORDS = (
    "hammer drawer thimble mirror umbrella helmet tunnel feather compass tomato dolphin meadow biscuit jacket "
    "ladder whistle elbow orange lemon zebra kettle glacier harbour engine oyster cabbage rabbit lantern violin "
    "needle jungle silver pillow walnut quartz apricot"
).split()


def generate(rng):
    return dict(word=rng.choice(ALL_WORDS))


def generate_wide(rng):
    return dict(word=rng.choice(MORE_WORDS))
