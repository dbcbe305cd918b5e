"""Rewrites and runs functions for `suite/rewrites.rs`. Reads a list of requests as JSON, and prints the results."""

import ast
import io
import itertools
import json
import random
import re
import sys
import tokenize

FLIPPED = {ast.Lt: ast.Gt, ast.Gt: ast.Lt, ast.LtE: ast.GtE, ast.GtE: ast.LtE}
SYMMETRIC = (ast.Eq, ast.NotEq, ast.Is, ast.IsNot)
# Names and comments that a rule which reads text would misunderstand.
NAMES = "passed raised _raise_count weights log printed draft definition random hashlib".split()
COMMENTS = ["def f(draft): pass", "import random, numpy", "7919 104729 1009", "XXdraftXX raise", "__doc__"]


def flip_comparisons(tree, rng):
    for node in ast.walk(tree):
        if isinstance(node, ast.Compare) and len(node.ops) == 1 and rng.random() < 0.7:
            operator = type(node.ops[0])
            if operator in FLIPPED or operator in SYMMETRIC:
                node.ops = [FLIPPED.get(operator, operator)()]
                node.left, node.comparators = node.comparators[0], [node.left]


def rename_locals(tree, rng):
    used = {it.id for it in ast.walk(tree) if isinstance(it, ast.Name)}
    for function in (it for it in tree.body if isinstance(it, ast.FunctionDef)):
        names = [it for it in ast.walk(function) if isinstance(it, ast.Name)]
        stored = sorted({it.id for it in names if isinstance(it.ctx, ast.Store)})
        renamed = dict(zip(stored, rng.sample([it for it in NAMES if it not in used], len(stored)), strict=True))
        for name in names:
            name.id = renamed.get(name.id, name.id)


def join_lines(source, rng):
    """Moves blocks of one statement to the line of their `if` or `for`."""
    block = r"^( +)((?:if|for) .*:)\n\1    (\S.*)\n(?!\1 )"
    return re.sub(block, lambda it: f"{it[1]}{it[2]} {it[3]}\n" if rng.random() < 0.5 else it[0], source, flags=re.M)


def wrap_and_comment(source, rng):
    lines, depth, insertions = source.split("\n"), 0, []
    for token in tokenize.generate_tokens(io.StringIO(source).readline):
        if token.type == tokenize.OP:
            depth += (token.string in "([{") - (token.string in ")]}")
        comment = "  # " + rng.choice(COMMENTS)
        if token.type == tokenize.NEWLINE and rng.random() < 0.4:
            insertions.append((token.start, comment + rng.choice(["", "\n"])))
        elif depth and rng.random() < 0.4:
            insertions.append((token.end, rng.choice(["", comment]) + "\n        "))
    for (line, column), text in reversed(insertions):
        lines[line - 1] = lines[line - 1][:column] + text + lines[line - 1][column:]
    return "\n".join(lines)


def rewrite(program, seed):
    """The context and the code of a program with the same meaning."""
    tree, rng = ast.parse(program), random.Random(seed)
    if seed:
        flip_comparisons(tree, rng)
        rename_locals(tree, rng)
    parts = ["".join(ast.unparse(it) + "\n" for it in part) for part in (tree.body[:-1], tree.body[-1:])]
    return [wrap_and_comment(join_lines(it, rng), rng) if seed else it for it in parts]


def outcome(code, x, mutant=None):
    names = {"_mutant_": mutant, "_steps_": iter(range(1, 1000)), "_compress_": itertools.compress}
    names |= dict.fromkeys(["_weigh_bits_", "_weigh_items_", "_weigh_size_"], lambda value, _: value)
    try:
        exec(code, names)
        return repr(names["f"](x))
    except Exception as error:
        return f"raises {type(error)}"


def execute(program, first_line, with_mutants, mutant_count, inputs):
    """The executions of `f`, as the sandbox records them."""
    names, lines, executions = {}, set(), []

    def trace(frame, event, _):
        lines.update([frame.f_lineno] if event == "line" else [])
        return trace if frame.f_code.co_filename == "<string>" else None

    exec(program, names)
    with_mutants = compile(with_mutants, "mutants", "exec")
    for x in eval(inputs):
        lines.clear()
        sys.settrace(trace)
        result = repr(names["f"](x))
        sys.settrace(None)
        assert outcome(with_mutants, x) == result
        executions.append(
            {
                "input": repr({"x": x}),
                "arguments": [["x", repr(x)]],
                "outcome": {"return": result},
                "literal": True,
                "lines": [it + 1 - first_line for it in sorted(lines) if it >= first_line],
                "context_lines": [it for it in sorted(lines) if it < first_line],
                "killed": [it for it in range(mutant_count) if outcome(with_mutants, x, it) != result],
                "origin": "model",
            }
        )
    return executions


print(json.dumps([globals()[sys.argv[1]](*request) for request in json.load(sys.stdin)]))
