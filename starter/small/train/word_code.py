SUMMARY = "Returns the first two letters."
RULES = {
    "END": "It takes the last two instead.",
    "TITLE": "It is in title case.",
    "TWICE": "The two letters come twice.",
    "DOT": "A '.' is added at the end.",
    "HASH": "A '#' is put in front.",
}


def word_code(word):
    short = word[-2:] if END else word[:2]
    if TITLE:
        short = short.title()
    if TWICE:
        short = short * 2
    if DOT:
        short = short + "."
    return "#" + short if HASH else short


INPUTS = "`word` is a lower-case word of 3 or more letters."
ALL_WORDS = (
    "tea nest hand high long ship warm gate zone bank safe sky hill hat cake glad egg sea rain view fish road "
    "game song home main low job rich land wind bus unit pig sand dog hot gas snow news bed blue gold time wood "
    "team day duck zip path park tree box big pot note pen dark city wild lake ink rice rat milk wall toy ear sun "
    "van gift cold kind red bag ice rock wave door cup mind fan year fire war web old hen tall town book net law "
    "new key corn map nut wolf cat leg pink king lamp leaf mud star moon face arm apple bread chair dream earth "
    "field glass house light money night paper queen river stone table water young music plant"
).split()
MORE_WORDS = (
    "uncle zebra pepper spider ladder yoghurt kitten glacier forest ribbon whistle blanket harbour feather saddle "
    "garden cabbage tunnel pencil oyster window island umbrella biscuit drawer compass marble lantern jacket "
    "thimble orange mirror napkin hammer needle lemon"
).split()


def generate(rng):
    return dict(word=rng.choice(ALL_WORDS))


def generate_wide(rng):
    return dict(word=rng.choice(MORE_WORDS))
