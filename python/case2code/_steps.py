"""The steps before and after a run. Their options and errors are as in ``case2code.run``."""

from __future__ import annotations

import json
import os
import shutil
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from ._command import call, running
from .inputs import Code, as_arguments, code_of


def collect(*inputs: Code, **options: object) -> Iterator[dict[str, Any]]:
    """Yields the functions that a run would work on, as ``case2code collect`` does. It needs no model.

    Each is a dict with ``id``, ``name``, ``parameters``, ``code``, ``context``, ``calls`` and ``meta``.
    ``run`` takes these dicts as its input.
    """
    columns = {name: str(options[name]) for name in ("content_column", "id_column") if options.get(name)}
    with as_arguments(code_of(inputs, **columns)) as (arguments, table):
        with running(["collect", *arguments], options, table, is_read=True) as lines:
            for line in lines:
                if line.endswith(b"\n"):  # a failing program may leave half a line
                    # `Dataset.from_list` takes its columns from the first row, so each row has all.
                    yield {"calls": [], "extraction": None, **json.loads(line)}


def assemble(run: str | os.PathLike[str], *, out: str | os.PathLike[str], **options: object) -> Path:
    """Makes other samples from the output of a run, without a model: ``assemble("OUT", out="CHAT", chat=True)``."""
    call(["assemble", os.fspath(run)], {"out": out, **options})
    return Path(out)


def make_test(dataset: str | os.PathLike[str], *, out: str | os.PathLike[str], **options: object) -> Path:
    """Writes a test set, and returns its file: ``make_test("OUT", out="test.jsonl", n=50)``."""
    call(["make-test", os.fspath(out)], {"from": dataset, **options})
    return Path(out)


def evaluate(data: str | os.PathLike[str], *, out: str | os.PathLike[str], **options: object) -> dict[str, Any]:
    """Scores a model, as ``case2code eval`` does, and returns the content of ``summary.json``."""
    call(["eval"], {"data": data, "out": out, **options})
    summary: dict[str, Any] = json.loads(Path(out, "summary.json").read_bytes())
    return summary


def copy_prompts(folder: str | os.PathLike[str]) -> Path:
    """Copies the built-in templates and wordings to a folder, and returns it. Files that it has already stay."""
    Path(folder).mkdir(parents=True, exist_ok=True)
    for file in Path(__file__).with_name("prompts").iterdir():
        if not Path(folder, file.name).exists():
            shutil.copyfile(file, Path(folder, file.name))
    return Path(folder)
