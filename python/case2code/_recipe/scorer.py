"""Lets the program ``case2code`` score answers."""

from __future__ import annotations

import json
import subprocess
from pathlib import Path

from .._program import environment, program
from .stored import Row

USAGE_ERROR = 2


class Failure(RuntimeError):
    """An error whose message says all that the user needs."""


def call(command: str, *flags: str, stdin: str = "") -> str:
    """Returns what the command prints."""
    arguments = [program(), command, *flags]
    done = subprocess.run(arguments, input=stdin, env=environment(), check=False, capture_output=True, encoding="utf-8")
    if done.returncode == USAGE_ERROR:
        raise Failure(done.stderr.strip().removeprefix("error: "))
    if done.returncode:
        raise Failure(f"`case2code {command}` has failed; the same command tries again\n{done.stderr}")
    return done.stdout


def write_rows(file: Path, rows: list[Row]) -> Path:
    file.write_text("".join(json.dumps(row) + "\n" for row in rows))
    return file


def evaluate(tasks: list[Row], answers: list[str], folder: Path) -> Row:
    """Lets ``case2code eval`` score one answer to each task. It writes its report to the folder."""
    folder.parent.mkdir(exist_ok=True)
    data = write_rows(folder.with_suffix(".tasks.jsonl"), tasks)
    rows = [{"id": task["id"], "completions": [text]} for task, text in zip(tasks, answers)]
    flags = [f"--data={data}", f"--completions={write_rows(folder.with_suffix('.jsonl'), rows)}", f"--out={folder}"]
    call("eval", *flags)
    result = json.loads((folder / "summary.json").read_text())["result"]
    score, attempts = result["scored"], result["attempts"]
    if score["score"] is None:
        raise Failure(f"no answer has a score: {attempts}")
    counts = {"solved": attempts["right"], "tasks": score["answers"], "attempts": attempts}
    return {**counts, "share": score["score"], "low": score["low"], "high": score["high"]}
