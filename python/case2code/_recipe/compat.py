"""Reads the scores.json of older releases.

Format 1 has only the stages' scores, on functions of normal size. Format 2 has no adapters and no forecast.
"""

from __future__ import annotations

from pathlib import Path

from .report import cell, share
from .stored import Row


def of_first_format(saved: Row, file: Path) -> str:
    advice = f"Release 0.5.0 has trained {file.parent} on other tasks. To train again, choose another folder."
    return f"{_figures(saved)}\n{advice}"


def of_finished_trial(saved: Row, file: Path) -> str:
    return f"{_figures(saved)}\nAn older release has finished this trial. All its figures are in {file}."


def _figures(saved: Row) -> str:
    """The figures of a trial on built-in tasks, as formats 1 and 2 have them."""
    lines = []
    for stage, it in saved["scores"].items():
        lines.append(f"{stage}: {it['solved']} of {it['tasks']} held-out tasks solved, loss {it['loss']:.3f}")
        lines += [f"  {name}: {cell(share(own), '.0%')}" for name, own in it.get("sets", {}).items()]
    for when, it in saved.get("test_set", {}).items():
        lines.append(f"test set {when} training: {it['solved']} of {it['tasks']}")
    return "\n".join(lines)
