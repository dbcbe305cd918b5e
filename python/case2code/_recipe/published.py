"""Reads rows in the form of the published dataset. Only their prompts say which examples they show."""

from __future__ import annotations

import ast
import json
import re
from pathlib import Path

from .stored import Row

EXAMPLE = re.compile(r'^Input: dict\((.*)\), Output: (".*")$', re.MULTILINE)
ERROR = re.compile(r"<class '([\w.]+)'>: (.*)", re.DOTALL)


def read_test_set(file: Path) -> list[Row]:
    """Raises ``OSError``, or ``ValueError`` if the file is no test set."""
    columns = ("id", "prompt", "example_outputs")
    try:
        rows = [json.loads(line) for line in file.read_text(encoding="utf-8-sig").splitlines() if line.strip()]
    except ValueError:
        rows = []
    if not rows or not all(isinstance(row, dict) and row.keys() >= set(columns) for row in rows):
        form = f"JSON Lines with the columns {', '.join(columns)} and others, as `case2code make-test` writes them"
        raise ValueError(f"{file} is no test set. That is {form}")
    return rows


def shown_examples(item: Row) -> list[Row]:
    """Those of the item's prompt, as a sample has them. Raises ``ValueError`` if it has another form."""
    examples = []
    for arguments, quoted in EXAMPLE.findall(item["prompt"]):
        text = json.loads(quoted)
        if raised := ERROR.fullmatch(text):
            error = f"{raised[1]}: {raised[2]}".removesuffix(": ")
            examples.append({"input": arguments, "output": None, "error": error})
        else:
            examples.append({"input": arguments, "output": text, "error": None})
    if not examples or len(examples) != item["prompt"].count("Input: dict("):
        raise ValueError("the prompt is not in the published form")
    return examples


def as_source(arguments: str) -> str:
    call = ast.parse(f"f({arguments})")
    for node in ast.walk(call):
        if isinstance(node, ast.Constant) and isinstance(node.value, str):
            # JSON writes a character such as an emoji as two halves, which Python does not join.
            node.value = node.value.encode("utf-16", "surrogatepass").decode("utf-16", "surrogatepass")
    return ast.unparse(call)[len("f(") : -len(")")]
