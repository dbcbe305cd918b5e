# A model wrote this function with switches, from examples/subjects.txt:191.
SUMMARY = (
    'Sends water along a canal written as a text, character by character. A digit is a farm that asks '
    "for that much, '+' is a spring that adds inflow, and any other character is plain canal. The flow "
    "starts at water, and what a farm gets leaves the flow. Returns the text with each farm's digit "
    'replaced by what it got, and the flow at the end.'
)
RULES = {
    'SEEP': 'A plain canal character loses 1 from the flow, not below 0.',
    'HALF': (
        'A farm can get at most half of the whole flow that reaches it, rounded up, measured before any '
        'reserve is held back.'
    ),
    'NEIGHBOUR': (
        "A farm directly after a farm that got something, in the water's direction and with no character "
        'between, asks for 1 less, not below 0.'
    ),
    'RUNOFF': 'A farm that gets more than 2 gives 1 back to the flow afterwards.',
    'RESERVE': (
        "If any farm, even one asking for 0, is still to come in the water's direction, the last 1 of the "
        'flow is not available to a farm.'
    ),
    'BOOST': (
        'A spring adds 1 more for each farm since the previous spring, or the start, that got less than it '
        'finally asked for, up to 2 more.'
    ),
}
CHOICES = {
    'FROM_LEFT': (
        'On: The water runs from the first character to the last. Off: The water runs from the last '
        'character to the first.'
    ),
    'PARTIAL': (
        'On: A farm that asks for more than it can get takes what it can. Off: A farm that asks for more '
        'than it can get takes nothing.'
    ),
    'OVERFLOW': (
        'On: After a spring has added its water, with any extra, the flow is cut to at most the starting '
        'water. Off: After a spring the flow may exceed the starting water.'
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
def generate(rng, size):
    canal = "".join(rng.choice("11122334457+++--") for _ in range(size))
    return dict(canal=canal, water=rng.randint(5, 9), inflow=rng.randint(3, 5))
