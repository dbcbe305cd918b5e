"""The sets of tasks that every model is scored on."""

from __future__ import annotations

import ast
from collections import Counter

from .._recipe.data import Row
from .._recipe.scorer import Failure
from . import control, notation, samples

HELD_OUT, OWN_PROMPTS, OUR_NOTATION = "held-out", "test-set", "test-set-our-notation"


def of_samples(rows: list[Row]) -> Row:
    """An exam has ``rows`` for the scorer, and for each of them a task for the model."""
    tasks = []
    for row in rows:
        task = {name: row[name] for name in ("id", "prompt", "control_prompt")}
        tasks.append({**task, "function": samples.function(row), "code": samples.code_of(row["completion"])})
    return {"rows": rows, "tasks": tasks, "left_out": {}}


def without_docstrings(code: str) -> str:
    """No example tells what a docstring says, so it should cost no bits."""
    tree = ast.parse(code)
    for node in ast.walk(tree):
        if isinstance(node, ast.FunctionDef) and len(node.body) > 1 and ast.get_docstring(node) is not None:
            del node.body[0]
    return ast.unparse(tree)


def task_of_item(item: Row, prompt: str, examples: list[Row]) -> Row:
    prompts = {"prompt": prompt, "control_prompt": control.shuffled(prompt, examples)}
    return {"id": item["id"], "function": item["id"], "code": without_docstrings(item["code"]), **prompts}


def of_test_set(items: list[Row], limits: samples.Limits) -> dict[str, Row]:
    """The same items in two notations."""
    left_out: Counter[str] = Counter()
    rows, own, ours = [], [], []
    for item in items:
        if limits.count(item["prompt"]) > limits.prompt:
            left_out["prompt longer than --max-prompt"] += 1
            continue
        try:
            task = task_of_item(item, *notation.in_our_notation(item))
        except (KeyError, SyntaxError, ValueError):
            left_out["not in the published form"] += 1
            continue
        if limits.count(task["code"]) > limits.answer:
            left_out["answer longer than --max-tokens"] += 1
            continue
        ours.append(task)
        own.append(task_of_item(item, item["prompt"], notation.shown_examples(item)))
        rows.append(item)
    if not rows:
        raise Failure(f"no item of the test set can be scored: {samples.reasons(left_out)}")
    common = {"rows": rows, "left_out": left_out}
    return {OWN_PROMPTS: {**common, "tasks": own}, OUR_NOTATION: {**common, "tasks": ours}}
