"""Writes the items of a published test set as our samples look: with a signature, and values as Python source."""

from __future__ import annotations

import ast
import json
import re

from .._recipe.data import Row

INSTRUCTION = "Work out what this Python function does from the examples, and write it."
EXAMPLE = re.compile(r'^Input: dict\((.*)\), Output: (".*")$', re.MULTILINE)
ERROR = re.compile(r"<class '(?:__main__\.)?([\w.]+)'>: (.*)", re.DOTALL)


def shown_examples(item: Row) -> list[Row]:
    """Those of the item's prompt, as a sample has them. Raises ``ValueError`` if it has another form."""
    examples = []
    for arguments, quoted in EXAMPLE.findall(item["prompt"]):
        text = json.loads(quoted)
        if raised := ERROR.fullmatch(text):
            error = f"{raised[1]}: {' '.join(raised[2].splitlines())}".removesuffix(": ")
            examples.append({"input": arguments, "output": None, "error": error})
        else:
            examples.append({"input": arguments, "output": text, "error": None})
    if not examples or len(examples) != item["prompt"].count("Input: dict("):
        raise ValueError("the prompt is not in the published form")
    return examples


def signature(item: Row) -> str:
    for node in reversed(ast.parse(item["code"]).body):
        if isinstance(node, ast.FunctionDef) and node.name == item["func_name"]:
            return f"def {node.name}({ast.unparse(node.args)}):"
    raise ValueError("the code lacks the function")


def as_source(arguments: str) -> str:
    call = ast.parse(f"f({arguments})")
    for node in ast.walk(call):
        if isinstance(node, ast.Constant) and isinstance(node.value, str):
            # JSON writes a character such as an emoji as two halves, which Python does not join.
            node.value = node.value.encode("utf-16", "surrogatepass").decode("utf-16", "surrogatepass")
    return ast.unparse(call)[len("f(") : -len(")")]


def in_our_notation(item: Row) -> tuple[str, list[Row]]:
    """The prompt and its examples. Raises ``ValueError`` or ``SyntaxError`` if the item cannot be read."""
    examples = [{**it, "input": as_source(it["input"])} for it in shown_examples(item)]
    lines = ["```python"]
    for it in examples:
        result = it["output"] if it["error"] is None else f"raises {it['error']}"
        lines.append(f"{item['func_name']}({it['input']})  # {result}")
    block = "\n".join([*lines, "```"])
    return f"{INSTRUCTION}\n\nSignature: `{signature(item)}`\n\n{block}\n", examples
