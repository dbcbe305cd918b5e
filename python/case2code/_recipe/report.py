"""Prints the results of a trial."""

from __future__ import annotations

from .measures import MIN_FUNCTIONS
from .stored import Row

LEGEND = """In brackets are 95% intervals. Bits are per byte of the true function, so fewer are better.
"Saved by outputs" is how many more it takes after shuffled outputs. It is near 0 for a model that ignores the rule.
A difference may be chance if its interval contains 0, or if p is above 0.05.
An "unfinished" answer has not closed its block of code, usually for lack of tokens. It is scored as far as it goes."""
TOO_FEW = f"With fewer than {MIN_FUNCTIONS} functions, bits have no intervals. Draw no conclusion from them."


def number(value: float, form: str) -> str:
    """A value that is rounded to 0 has no sign."""
    zero = format(0, form)
    if format(abs(value), form) == zero:
        return zero.removeprefix("+")
    return format(value, form)


def cell(estimate: Row, form: str) -> str:
    if estimate["mean"] is None:
        return "unknown"
    if estimate["low"] is None:
        return number(estimate["mean"], form)
    mean, low, high = (number(estimate[name], form) for name in ("mean", "low", "high"))
    return f"{mean} ({low} to {high})"


def share(score: Row) -> Row:
    return {**score, "mean": score["share"]}


def aligned(rows: list[list[str]]) -> str:
    widths = [max(map(len, column)) for column in zip(*rows)]
    return "\n".join("   ".join(map(str.ljust, row, widths)).rstrip() for row in rows)


def has_too_few(own: Row) -> bool:
    return any(it["bits_per_byte"]["true"]["functions"] < MIN_FUNCTIONS for it in own["scores"].values())


def table(results: Row) -> str:
    parts = []
    for name, own in results["sets"].items():
        rows = [[name, "solved", "count or p", "bits", "saved by outputs", "unfinished"]]
        for label, it in own["scores"].items():
            solved, bits = [cell(share(it), ".1%"), f"{it['solved']} of {it['tasks']}"], it["bits_per_byte"]
            rows.append([label, *solved, cell(bits["true"], ".3f"), cell(bits["saved"], ".4f"), str(it["unfinished"])])
        for it in own["differences"]:
            label = f"{it['of']} minus {it['minus'].partition(', seed')[0]}"
            solved, bits = [cell(it["solved"], "+.1%"), f"p = {it['solved']['p']:.2g}"], it["bits_per_byte"]
            rows.append([label, *solved, cell(bits["true"], "+.4f"), cell(bits["saved"], "+.4f"), ""])
        parts.append(aligned(rows))
        if has_too_few(own):
            parts.append(TOO_FEW)
    for name, it in results.get("groups", {}).items():
        parts.append(f"groups with mixed rewards, {name}: {it['mixed']:.0%} of {it['groups']}")
    return "\n\n".join([*parts, LEGEND])
