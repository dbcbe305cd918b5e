#!/usr/bin/env python3
"""Writes the files of the starter set from a run, and says how alike its functions are. README.md has the steps.

usage: starter/export.py RUN VARIED

Both folders have JSON Lines. VARIED has further variants of RUN, which show the functions that give many.
"""

import ast
import hashlib
import json
import re
import statistics
import sys
import textwrap
from collections import Counter, defaultdict
from pathlib import Path
from typing import Any

Row = dict[str, Any]
FOLDER = Path(__file__).parent
TRAIN, HELD_OUT = 160, 40
RULES = {1, 2, 3, 4, 5}
WIDTH = 110


def rows_in(folder: str) -> list[Row]:
    parts = sorted(Path(folder, "data").glob("part-*.jsonl"))
    return [json.loads(line) for part in parts for line in part.read_text().splitlines()]


def shingles(row: Row) -> set[tuple[str, ...]]:
    """The sequences of 5 nodes in the syntax tree of the function, whatever its names and literals."""

    def kinds(node: ast.AST) -> list[str]:
        inner = (kind for child in ast.iter_child_nodes(node) for kind in kinds(child))
        return [] if isinstance(node, ast.expr_context) else [getattr(node, "attr", type(node).__name__), *inner]

    nodes = [kind for statement in function_of(row).body for kind in kinds(statement)]
    return {tuple(nodes[at : at + 5]) for at in range(len(nodes) - 4)}


def function_of(row: Row) -> ast.FunctionDef:
    return [it for it in ast.parse(row["switched_code"]).body if isinstance(it, ast.FunctionDef)][-1]


def has_five_rules(row: Row) -> bool:
    """The reviewer may have fixed some."""
    return len(ast.literal_eval(row["switched_code"].split("\nRULES = ")[1].split("\nCHOICES = ")[0])) >= len(RULES)


def nearest(rows: list[Row]) -> list[float]:
    """For each function, its largest share of sequences in common with another one."""
    sets = [shingles(row) for row in rows]
    return [max(len(own & other) / len(own | other) for other in sets if other is not own) for own in sets]


def wrapped(line: str) -> str:
    """Breaks a long sentence into several literals."""
    match = re.fullmatch(r"""(SUMMARY = |    '\w+': )(['"].*['"])(,?)""", line)
    if not match or len(line) <= WIDTH:
        return line
    indent = "" if line.startswith("SUMMARY") else "    "
    pieces = textwrap.wrap(ast.literal_eval(match[2]), WIDTH - 12, break_on_hyphens=False, break_long_words=False)
    pieces = [piece + " " for piece in pieces[:-1]] + pieces[-1:]
    return f"{match[1]}(\n" + "".join(f"{indent}    {piece!r}\n" for piece in pieces) + f"{indent}){match[3]}"


def text_of(row: Row) -> str:
    code = "\n".join(map(wrapped, row["switched_code"].rstrip().split("\n")))
    origin = f"# A model wrote this function with switches, from examples/{row['parent']}."
    return f"{origin}\n{code}\n\n\n# The generator of its calls.\n{row['generator'].strip()}\n"


def describe(rows: list[Row]) -> None:
    shares = sorted(nearest(rows))
    print(f"similarity to the nearest function: median {statistics.median(shares):.2f}, largest {shares[-1]:.2f}")
    functions = [function_of(row) for row in rows]
    types = [[ast.unparse(it.annotation or ast.Constant(None)) for it in each.args.args] for each in functions]
    results = [ast.unparse(it.returns or ast.Constant(None)) for it in functions]
    signatures = {re.sub(r"Literal\[.*?\]", "str", str(it)) for it in zip(types, results)}  # noqa: B905
    print(f"different types of signatures: {len(signatures)}")
    print("first parameters:", Counter(re.sub(r"^(\w+(\[\w+)?).*", r"\1", it[0]) for it in types).most_common())


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    rules: dict[str, set[int]] = defaultdict(set)
    for row in rows_in(sys.argv[2]):
        rules[row["switched_code"]].add(row["rules"])
    passed = [row for row in rows_in(sys.argv[1]) if row["reviewed"] and row["blind_attempt"] == "passed"]
    rich = [row for row in passed if has_five_rules(row) and len(rules[row["switched_code"]]) >= 3]
    rows = list({row["function_name"]: row for row in rich}.values())
    print(f"{len(rows)} functions have passed, and give variants with several numbers of rules")
    if len(rows) < TRAIN + HELD_OUT:
        sys.exit("these are too few")
    while len(rows) > TRAIN + HELD_OUT:
        shares = nearest(rows)
        del rows[shares.index(max(shares))]
    rows.sort(key=lambda row: hashlib.sha256(row["function_name"].encode()).digest())
    # The benchmark needs a variant for each number of rules.
    held_out = [row for row in rows if RULES <= rules[row["switched_code"]]][:HELD_OUT]
    for name, part in ("train", [row for row in rows if row not in held_out]), ("held-out", held_out):
        for old in (FOLDER / name).glob("*.py"):
            old.unlink()
        for row in part:
            (FOLDER / name / f"{row['function_name']}.py").write_text(text_of(row))
    describe(rows)


main()
