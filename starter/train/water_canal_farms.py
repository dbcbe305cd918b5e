# A model wrote this function with switches, from examples/subjects.txt:191.
SUMMARY = (
    'Sends water along `canal`, a text, character by character from one end to the other. A digit is a '
    "farm that normally asks for that much, '+' is a spring that normally adds `inflow` to the flow, and "
    'any other character is plain canal. The flow starts at `water`. Normally a farm gets what it asks '
    'for if the flow has that much, and what it gets leaves the flow. Returns the text in its given '
    "order, with each farm's digit replaced by a character that shows what it got, and the flow at the "
    'end. An amount above 0 is shown as its digit.'
)
RULES = {
    'SEEP': 'Each plain canal character takes 1 from the flow, not below 0.',
    'HALF': (
        'A farm can get at most half of the flow that reaches it, rounded up. The half is measured on the '
        'whole flow, even if another rule holds some of it back.'
    ),
    'NEIGHBOUR': (
        "A farm directly after a farm that got something, in the water's direction and with no character "
        'between, asks for 1 less, not below 0.'
    ),
    'RUNOFF': (
        'A farm that gets more than 2 gives 1 back to the flow afterwards. The result still shows the full '
        'amount that it got.'
    ),
    'RESERVE': (
        "If any farm, even one asking for 0, is still to come in the water's direction, the last 1 of the "
        'flow is not available to a farm.'
    ),
    'BOOST': (
        'A spring adds 1 more for each farm that went short since the previous spring, or since the start, up '
        'to 2 more. A farm went short if it got less than it asked for, after any change to what it asks for.'
    ),
}
CHOICES = {
    'FROM_LEFT': (
        'On: The water runs from the first character to the last. Off: The water runs from the last character '
        'to the first.'
    ),
    'PARTIAL': (
        'On: A farm that asks for more than it can get takes what it can. Off: A farm that asks for more than '
        'it can get takes nothing.'
    ),
    'OVERFLOW': (
        'On: After a spring has added all its water, the flow is cut to at most `water`. Off: After a spring, '
        'the flow may exceed `water`.'
    ),
    'MARK_DRY': (
        "On: A farm that got nothing is written as 'x'. Off: A farm that got nothing is written as '0'."
    ),
}

def water_canal_farms(canal: str, water: int, inflow: int) -> tuple[str, int]:
    course = canal if FROM_LEFT else canal[::-1]
    flow = water
    written = ""
    if BOOST:
        short = 0
    for index, char in enumerate(course):
        if char.isdigit():
            asked = int(char)
            if NEIGHBOUR:
                if index and course[index - 1].isdigit() and written[-1] not in "0x":
                    asked = max(0, asked - 1)
            available = flow
            if RESERVE:
                if any(later.isdigit() for later in course[index + 1:]):
                    available = max(0, flow - 1)
            if HALF:
                available = min(available, (flow + 1) // 2)
            got = asked if asked <= available else available if PARTIAL else 0
            flow -= got
            if RUNOFF:
                if got > 2:
                    flow += 1
            if BOOST:
                if got < asked:
                    short += 1
            char = (str(got) if got else "x") if MARK_DRY else str(got)
        elif char == "+":
            flow += inflow
            if BOOST:
                flow += min(2, short)
                short = 0
            if OVERFLOW:
                flow = min(flow, water)
        else:
            if SEEP:
                flow = max(0, flow - 1)
        written += char
    return (written if FROM_LEFT else written[::-1]), flow


# The generator of its calls.
INPUTS = (
    "`canal` is a non-empty text of the digits 0 to 9, '+', '-' and '~', and `water` and `inflow` are "
    'whole numbers of at least 0.'
)


def draw(rng, size, farms, links):
    canal = rng.choice(["", "", rng.choice(links)])
    while len(canal) < size:
        canal += "".join(rng.choices(farms, k=rng.choice([1, 1, 2, 2, 3]))) + rng.choice(links)
    return canal[:size]


def generate(rng, size):
    canal = draw(rng, size + 1, "11122334457", ["-", "-", "+", "+", "-+"])
    return dict(canal=canal, water=rng.randint(5, 9), inflow=rng.randint(3, 5))


def generate_wide(rng, size):
    farms = rng.choice(["0123456789", "0123456789", "456789", "011223"])
    links = rng.choice([["-", "--", "+", "-+-"], ["-", "+", "+", "++"], ["~", "~~~", "-", "+", "~+"]])
    water = rng.choice([rng.randint(0, 4), rng.randint(10, 20), rng.randint(10, 10 + 3 * size)])
    inflow = rng.choice([rng.randint(0, 2), rng.randint(6, 12), rng.randint(6, 25)])
    return dict(canal=draw(rng, size * rng.randint(1, 2), farms, links), water=water, inflow=inflow)
