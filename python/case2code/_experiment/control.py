"""Shuffles the outputs of a prompt among its calls, and leaves all else as it is.

The wording of a prompt is not known here. An output is found by what all formats have in common: it ends a line, and
the text between it and the last argument is the same for all calls.
"""

from __future__ import annotations

import ast
import json
import random
import re

from .._recipe.data import Row

Span = tuple[int, int]
# The most characters between the last argument of a call and its output.
MAX_GAP = 40
ASSERT = "assert "
NOT_FINITE = re.compile(r"-?\b(?:inf|nan)\b")


def any_of(texts: list[str]) -> str:
    return "(?:" + "|".join(map(re.escape, texts)) + ")"


def last_argument(example: Row) -> str:
    """A pattern for the end of a call's arguments."""
    source = f"f({example['input']})"
    call = ast.parse(source, mode="eval").body
    if not isinstance(call, ast.Call) or not call.keywords:
        return any_of([example["input"]] if example["input"] else ["(no arguments)", "("])
    value = call.keywords[-1].value
    texts = [ast.get_source_segment(source, value) or ""]
    if isinstance(value, ast.Constant) and isinstance(value.value, str):
        texts.append(json.dumps(value.value))
    return any_of(texts)


def outcome(example: Row) -> str:
    """A pattern for what a call returns or raises, up to the end of the line."""
    if example["error"] is None:
        output = example["output"]
        pattern = any_of([json.dumps(output), output, NOT_FINITE.sub(r"float('\g<0>')", output)])
        if "{" in output:
            # A prompt sorts the entries of sets.
            letter = any_of(sorted(set(output)))
            pattern += f"|{re.escape(output[0])}{letter}{{{len(output) - 1}}}"
        return f'(?:{pattern})[`"]?$'
    name = example["error"].partition(":")[0].removeprefix("__main__.")
    return rf"""(?:"<class '[\w.]*)?{re.escape(name)}\b.*$"""


def gaps(prompt: str, example: Row | None) -> list[str]:
    """What may stand between the call and its outcome, the shortest first."""
    if example is None:
        return [""]
    pattern = rf"(?={last_argument(example)}([\s\S]{{1,{MAX_GAP}}}?){outcome(example)})"
    return sorted(re.findall(pattern, prompt, re.MULTILINE), key=len)


def spans_with(prompt: str, examples: list[Row], returns: str, raises: str) -> list[Span] | None:
    spans: list[Span] = []
    for example in examples:
        gap = returns if example["error"] is None else raises
        pattern = re.compile(f"{last_argument(example)}({re.escape(gap)}{outcome(example)})", re.MULTILINE)
        found = pattern.search(prompt, spans[-1][1] if spans else 0)
        if not found:
            return None
        spans.append(found.span(1))
    return spans


def outcome_spans(prompt: str, examples: list[Row]) -> list[Span] | None:
    """Where each example goes on after its arguments."""
    returning = next((it for it in examples if it["error"] is None), None)
    raising = next((it for it in examples if it["error"] is not None), None)
    for returns in gaps(prompt, returning):
        for raises in gaps(prompt, raising):
            if spans := spans_with(prompt, examples, returns, raises):
                return spans
    return None


def shuffled(prompt: str, examples: list[Row]) -> str | None:
    """``examples`` are those of the prompt, in its order. None if they are not found."""
    try:
        spans = outcome_spans(prompt, examples) or []
    except (SyntaxError, ValueError):
        return None
    texts = [prompt[start:end] for start, end in spans]
    if len(set(texts)) < 2:
        return prompt if spans else None
    # Some outputs may stay. If each had to move, a predicate would turn into its opposite, which is a rule too.
    rng, order = random.Random(prompt), list(range(len(spans)))
    while [texts[at] for at in order] == texts:
        rng.shuffle(order)
    lines = [prompt.rfind("\n", 0, start) + 1 for start, _ in spans]
    parts, done = [], 0
    for line, (start, end), other in zip(lines, spans, order):
        # Only a call that returns is asserted, so this word moves with the output.
        word = ASSERT if prompt.startswith(ASSERT, lines[other]) else ""
        parts += [prompt[done:line], word, prompt[line:start].removeprefix(ASSERT), texts[other]]
        done = end
    return "".join(parts) + prompt[done:]
