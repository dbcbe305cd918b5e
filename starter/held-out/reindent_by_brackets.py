# A model wrote this function with switches, from examples/subjects.txt:139.
SUMMARY = (
    'Re-indents `lines` of code by their brackets. Each line is stripped of spaces at its ends and '
    "indented by `step` spaces per level. '(', '[' and '{' normally open a bracket, and ')', ']' and '}' "
    "normally close the latest open one, if there is any. A line's level is normally the number of "
    'brackets open at its start, though closing brackets with which it begins may be applied first. A '
    'line that is empty after stripping gets no indent. Returns the new lines.'
)
RULES = {
    'QUOTES': (
        'Brackets between double quotes on a line are ignored, and so are those after a double quote that is '
        'not closed on its line.'
    ),
    'MATCH': 'A closing bracket is ignored if the latest open bracket is not of its kind.',
    'ONE_PER_LINE': 'Open brackets that were opened on the same line count as only one level together.',
    'CONTINUE': (
        "A line is indented 1 level more if the latest non-empty line before it ends in '+' after stripping."
    ),
    'LABEL': (
        "A line that ends in ':' after stripping is indented 1 level less, but not below level 0. This comes "
        'after any rule that adds a level.'
    ),
    'BLANK_CLOSES': "A line that is empty after stripping closes the latest open bracket if that is '('.",
}
CHOICES = {
    'DEDENT_ALL': (
        'On: The whole unbroken run of closing brackets with which a stripped line begins is applied before '
        "its level is taken. Off: Only a closing bracket that is a stripped line's first character is applied "
        'before its level is taken.'
    ),
    'KEEP_BASE': (
        'On: The leading spaces of the first given line are added to the indent of every non-empty line. Off: '
        'A line at level 0 has no indent.'
    ),
    'SQUEEZE': (
        'On: Runs of spaces inside a line, also between quotes, become one space. Off: Spaces inside a line '
        'are kept.'
    ),
    'DROP_EMPTY': (
        'On: Lines that are empty after stripping are left out of the result, but still have any effect on '
        'other lines. Off: Lines that are empty after stripping are kept in the result as empty texts.'
    ),
}

def reindent_by_brackets(lines: list[str], step: int) -> list[str]:
    base = 0
    if KEEP_BASE:
        if lines:
            base = len(lines[0]) - len(lines[0].lstrip(" "))
    stack = []
    result = []
    if CONTINUE:
        continued = False
    for number, line in enumerate(lines):
        text = " ".join(line.split()) if SQUEEZE else line.strip()
        if not text:
            if BLANK_CLOSES:
                if stack and stack[-1][0] == "(":
                    stack.pop()
            if not DROP_EMPTY:
                result.append("")
            continue
        leading = len(text) - len(text.lstrip(")]}"))
        if not DEDENT_ALL:
            leading = min(1, leading)
        outer = list(stack)
        code = "".join(text.split('"')[::2]) if QUOTES else text
        for index, char in enumerate(code):
            if char in "([{":
                stack.append((char, number))
            elif char in ")]}" and stack:
                if MATCH:
                    if stack[-1][0] + char not in ("()", "[]", "{}"):
                        continue
                stack.pop()
                if index < leading:
                    outer.pop()
        level = len({opened for _, opened in outer}) if ONE_PER_LINE else len(outer)
        if CONTINUE:
            if continued:
                level += 1
            continued = text.endswith("+")
        if LABEL:
            if text.endswith(":"):
                level = max(0, level - 1)
        result.append(" " * (base + step * level) + text)
    return result


# The generator of its calls.
INPUTS = (
    '`lines` is a non-empty list of lines of ASCII source code without tabs, backslashes or line breaks, '
    'where a line may be empty or have extra spaces anywhere, and brackets and double quotes need not '
    'balance; `step` is a whole number of at least 1.'
)


def draw(rng, size, names, depth, indents):
    lines, closers = [], []
    while len(lines) < size:
        name, other = rng.sample(names, 2)
        in_list = closers and closers[-1][0] != "}"
        calls = [(f"{name}(", ")"), (f"{name}(", ")"), (f"{name}([", "])"), (f"{name}({other}(", "))")]
        blocks = [(f"if ({name}) {{", "}"), (f"{name} = [", "]"), (f"{name}(() => {{", "})")]
        left = size - len(lines)
        if closers and (left <= len(closers) or lines[-1][-1:] not in ("(", "[", "{", "+") and rng.random() < 0.3):
            line = closers.pop() if rng.random() < 0.88 else rng.choice(")]}")
        elif len(closers) < depth and left > len(closers) + 1 and rng.random() < 0.6:
            line, closer = rng.choice(calls if in_list else calls + blocks * 2)
            closers.append(closer)
        elif in_list:
            line = rng.choice([f"{name},", f"{name} +", f"{name},  {other},", '"(",', '":)",', f"{name}:", "", ""])
        else:
            line = rng.choice([f"{name}  = 1", f"{name} = {other} +", f"case {name}:", 'print("(")', 'end = "}"', ""])
        lines.append(" " * rng.choice(indents) + line)
    return lines


def generate(rng, size):
    lines = draw(rng, size, ["sum", "row", "add", "max", "log"], 3, [0, 0, 1, 2])
    return dict(lines=lines, step=rng.choice([1, 2, 2, 4]))


def generate_wide(rng, size):
    pool = ["total", "render", "parseHeader", "items", "user_name", "MAX_SIZE", "fetch", "config", "buffer2", "send"]
    lines = draw(rng, size, rng.sample(pool, 4), rng.randint(2, 8), [0, 0, 2, 3, 4, 8, 12])
    extras = ['warn("missing   ] in [list")', 'title = "Notes (draft', "grid[row][12] = 250", "} else {", "default:"]
    for _ in range(rng.randint(0, 1 + size // 10)):
        lines[rng.randrange(size)] = rng.choice(extras)
    lines = [line + " " * rng.choice([0] * 8 + [1, 3]) for line in lines]
    return dict(lines=lines, step=rng.choice([1, 2, 3, 4, 5, 6, 8]))
