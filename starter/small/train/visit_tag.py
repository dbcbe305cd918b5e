SUMMARY = "Joins the name and the place by 'at'."
RULES = {
    "FROM": "They are joined by 'from' instead.",
    "HELLO": "It begins with 'hi '.",
    "UPPER": "It is in upper case.",
    "BANG": "A '!' is added at the end.",
    "BRACKETS": "It is put in brackets.",
}


def visit_tag(name, place):
    text = f"{name} from {place}" if FROM else f"{name} at {place}"
    if HELLO:
        text = "hi " + text
    if UPPER:
        text = text.upper()
    if BANG:
        text = text + "!"
    return "[" + text + "]" if BRACKETS else text


INPUTS = "`name` is a lower-case name, and `place` is a lower-case place."
NAMES = "bob amy john leo paul ben mary sam fred ann eve joe max ned ian kim".split()
OTHER_NAMES = "ursula bernard jasper olivia nathan dmitri abigail hannah farid eleanor ingrid rashid".split()


def generate(rng):
    return dict(name=rng.choice(NAMES), place=rng.choice("home work school church sea camp court port market college".split()))


def generate_wide(rng):
    return dict(name=rng.choice(OTHER_NAMES), place=rng.choice("university hospital warehouse reception customs headquarters".split()))
