# A model wrote this function with switches, from examples/subjects.txt:139.
SUMMARY = (
    'Re-indents lines of code by their brackets, with step spaces per level. Each line is stripped of '
    'spaces at its ends and indented by the level at its start. The level is the number of open '
    "brackets: '(', '[' and '{' open one, and ')', ']' and '}' close the latest open one, if any. An "
    'empty line stays empty. Returns the lines.'
)
RULES = {
    'QUOTES': 'Brackets between double quotes, or after an unclosed quote on the same line, are ignored.',
    'MATCH': 'A closing bracket is ignored if the latest open bracket is not of its kind.',
    'ONE_PER_LINE': 'Open brackets that were opened on the same line count as only one level together.',
    'CONTINUE': 'A line is indented 1 level more if the latest non-empty line before it ends in \'+\'.',
    'LABEL': 'A line that ends in \':\' is indented 1 level less, not below 0, after any addition.',
    'BLANK_CLOSES': 'A line that is empty after stripping closes the latest open bracket if that is \'(\'.',
}
CHOICES = {
    'DEDENT_ALL': (
        'On: The unbroken run of closing brackets with which a stripped line begins is applied before its '
        "level is taken. Off: Only a closing bracket that is a stripped line's first character is applied "
        'before its level is taken.'
    ),
    'KEEP_BASE': (
        'On: The leading spaces of the first line are added to the indent of every non-empty line. Off: '
        'Level 0 has no indent.'
    ),
    'SQUEEZE': (
        'On: Runs of spaces inside a line, also between quotes, become one space. Off: Spaces inside a line '
        'are kept.'
    ),
    'DROP_EMPTY': (
        'On: Empty lines are left out of the result, after having any effect. Off: Empty lines are kept in '
        'the result.'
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
def generate(rng, size):
    pool = ["if a {", "f(", "f(", "g([", "x = [", "h({", "}", ")", "]", "])", "})", "} else {", "a +", "b  = 1", "case 1:", 'p("(")', 's = "}"', "x", ""]
    return dict(lines=[" " * rng.choice([0, 0, 1, 2]) + rng.choice(pool) for _ in range(size)], step=rng.choice([1, 2, 2, 4]))
