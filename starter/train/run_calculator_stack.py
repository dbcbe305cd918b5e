# A model wrote this function with switches, from examples/parsing.py:1#50.
SUMMARY = (
    "Runs `tokens` in order on a calculator's stack of at most `depth` numbers. Unless a rule says "
    "otherwise, the tokens act as follows. A token of digits pushes its number. The calculations '+' and "
    "'-' replace the top two numbers, their operands, by their sum or difference. 'dup' pushes a copy of "
    "the top number, and 'drop' removes one number. A push onto a full stack first loses the bottom "
    'number. A token that lacks its numbers, and any other token, does nothing. Returns the stack from '
    'bottom to top.'
)
RULES = {
    'LAST_OPERAND': (
        "A '+' or '-' that finds exactly one number first pushes the top operand of the most recent "
        'calculation carried out, if there has been one.'
    ),
    'FLOOR': 'A calculation\'s result below 0 becomes 0.',
    'CHAIN': (
        'A calculation whose token equals the token directly before it keeps its lower operand on the '
        'stack, below the result. It does not matter whether the token before did anything.'
    ),
    'FOLD': (
        "When a push, also by 'dup', meets a full stack, the bottom number is added to the number above "
        "it before it is lost. The value that 'dup' copies is read before this addition."
    ),
    'PROTECT': (
        "After a calculation is carried out, the next 'drop' does nothing, unless a number has been "
        "pushed by digits or 'dup' in between. Other tokens that do nothing leave this protection in "
        'place.'
    ),
    'ECHO': 'A token of digits whose number equals the top of the stack pushes nothing.',
}
CHOICES = {
    'LOWER_FIRST': (
        "On: '-' subtracts the top number from the number below it. Off: '-' subtracts the second number "
        'from the top from the top number.'
    ),
    'DROP_TOP': 'On: \'drop\' removes the top number. Off: \'drop\' removes the bottom number.',
    'START_ZERO': 'On: The stack starts with one 0. Off: The stack starts empty.',
    'DUP_UNDER': (
        "On: 'dup' puts its copy at the bottom of the stack, after the bottom number of a full stack is "
        "lost. Off: 'dup' puts its copy on top of the stack."
    ),
}

def run_calculator_stack(tokens: list[str], depth: int) -> list[int]:
    stack = [0] if START_ZERO else []
    if LAST_OPERAND:
        last = None
    if PROTECT:
        guarded = False
    for index, token in enumerate(tokens):
        if token in ("+", "-"):
            if LAST_OPERAND:
                if len(stack) == 1 and last is not None:
                    stack.append(last)
            if len(stack) < 2:
                continue
            top, lower = stack.pop(), stack.pop()
            result = lower + top if token == "+" else (lower - top if LOWER_FIRST else top - lower)
            if FLOOR:
                result = max(0, result)
            if CHAIN:
                if index and tokens[index - 1] == token:
                    stack.append(lower)
            stack.append(result)
            if LAST_OPERAND:
                last = top
        elif token == "drop" and stack:
            if PROTECT:
                if guarded:
                    guarded = False
                    continue
            stack.pop(-1 if DROP_TOP else 0)
        elif token.isdigit() or (token == "dup" and stack):
            if ECHO:
                if token.isdigit() and stack[-1:] == [int(token)]:
                    continue
            value = stack[-1] if token == "dup" else int(token)
            if len(stack) >= depth:
                if FOLD:
                    stack[1] += stack[0]
                del stack[0]
            if DUP_UNDER:
                stack.insert(0 if token == "dup" else len(stack), value)
            else:
                stack.append(value)
        else:
            continue
        if PROTECT:
            guarded = token in ("+", "-")
    return stack


# The generator of its calls.
INPUTS = (
    "`tokens` is a non-empty list of texts, each a whole number of at least 0 in digits, '+', '-', 'dup', "
    "'drop' or now and then another lower-case word or sign, and `depth` is a whole number of at least 2."
)


def generate(rng, size):
    tokens = []
    while len(tokens) < size:
        for _ in range(rng.randint(1, 3)):
            tokens += [rng.choice("123579")] * rng.choice([1, 1, 1, 2])
        tokens += rng.choice(["+", "-", "-", "+ +", "- -", "+ - +", "dup", "dup", "drop", "+ drop", "- drop"]).split()
    return dict(tokens=tokens[:size], depth=rng.choice([3, 3, 4]))


def generate_wide(rng, size):
    depth = rng.choice([2, 2, 3, 4, 5, 5, 6, 7, 8, 10])
    top = rng.choice([9, 30, 100, 2500])
    numbers = [str(rng.randint(0, top)) for _ in range(8)] + ["0"]
    others = ["swap", "clear", "enter", "sqrt", "negate", "roll", "undo", "store", "*", "/"]
    steps = ["+", "-", "-", "+ +", "- -", "+ - +", "dup", "dup", "dup +", "drop", "+ drop", "- drop", "+ drop drop"]
    tokens = []
    while len(tokens) < size:
        for _ in range(rng.randint(0, rng.choice([2, depth + 1]))):
            tokens += [rng.choice(numbers)] * rng.choice([1, 1, 1, 1, 2])
        for token in rng.choice(steps).split():
            tokens += [rng.choice(others), token] if rng.random() < 0.12 else [token]
    return dict(tokens=tokens[:size], depth=depth)
