"""The sets of tasks that every model is scored on."""

from __future__ import annotations

import ast
from collections import Counter

from . import control, published, samples
from .scorer import Failure
from .stored import Row

HELD_OUT, OWN_PROMPTS, OUR_NOTATION = "held-out", "test-set", "test-set-our-notation"
WITH_TWIN, WITHOUT_TWIN = "held-out-with-twin", "held-out-without-twin"


def of_samples(rows: list[Row]) -> Row:
    """An exam has ``rows`` for the scorer, and for each of them a task for the model."""
    tasks = []
    for row in rows:
        task = {name: row[name] for name in ("id", "prompt", "control_prompt")}
        tasks.append({**task, "function": samples.function(row), "code": samples.code_of(row["completion"])})
    return {"rows": rows, "tasks": tasks, "left_out": {}}


def part_of_held_out(rows: list[Row]) -> Row:
    """Its tasks are not answered again. Its ``version`` keeps its scores apart from those of other such parts."""
    version = samples.digest([row["id"] for row in rows])[:8]
    return {**of_samples(rows), "part_of": HELD_OUT, "version": version}


def without_docstrings(code: str) -> str:
    """No example tells what a docstring says, so it should cost no bits."""
    try:
        tree = ast.parse(code)
    except (SyntaxError, ValueError):
        return code
    for node in ast.walk(tree):
        if isinstance(node, ast.FunctionDef) and len(node.body) > 1 and ast.get_docstring(node) is not None:
            del node.body[0]
    return ast.unparse(tree)


def as_sample(item: Row) -> Row:
    """It has no prompt, so the renderer writes one."""
    try:
        examples = [{**it, "input": published.as_source(it["input"])} for it in published.shown_examples(item)]
    except (SyntaxError, ValueError):
        examples = []
    function = {"function_name": item.get("func_name"), "code": item.get("code")}
    return {**function, "prompt": "", "examples": examples, "shown": list(range(len(examples)))}


def of_test_set(items: list[Row], limits: samples.Limits) -> dict[str, Row]:
    """The short items with their own prompts, and in our notation."""
    left_out: Counter[str] = Counter()
    rows, tasks = [], []
    for item in items:
        code = without_docstrings(item.get("code") or "")
        if limits.count(item["prompt"]) > limits.prompt:
            left_out["prompt longer than --max-prompt"] += 1
        elif limits.count(code) > limits.answer:
            left_out["answer longer than --max-tokens"] += 1
        else:
            rows.append(item)
            tasks.append({"id": item["id"], "function": item["id"], "code": code, "prompt": item["prompt"]})
    if not rows:
        raise Failure(f"no item of the test set can be scored: {samples.reasons(left_out)}")
    found = {OWN_PROMPTS: {"rows": rows, "tasks": control.added_to(tasks), "left_out": left_out}}
    ours: Row = {"rows": [], "tasks": [], "left_out": left_out.copy()}
    for row, task, pair in zip(rows, tasks, control.pairs([as_sample(row) for row in rows], limits.wording)):
        if pair:
            ours["rows"].append({**row, "prompt": pair["prompt"]})
            ours["tasks"].append({**task, **pair})
        else:
            ours["left_out"]["not in the published form"] += 1
    return {**found, OUR_NOTATION: ours} if ours["rows"] else found
