"""Keeps results in files, so that a command goes on after a stop."""

from __future__ import annotations

import fcntl
import json
import shutil
from collections.abc import Callable
from pathlib import Path
from typing import Any

Row = dict[str, Any]


def save(file: Path, value: object) -> None:
    unfinished = file.with_suffix(".unfinished")
    unfinished.write_text(json.dumps(value, indent=1))
    unfinished.replace(file)


def once(out: Path, name: str, compute: Callable[[], Any]) -> Any:
    """The stored result, if there is one. A process that is still computing it is waited for."""
    file = out / "results" / f"{name}.json"
    file.parent.mkdir(parents=True, exist_ok=True)
    with file.with_suffix(".lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not file.exists():
            save(file, compute())
    return json.loads(file.read_text())


def delete_checkpoints(folder: Path) -> None:
    for checkpoint in folder.glob("checkpoint-*"):
        # Another process may delete it at the same time.
        shutil.rmtree(checkpoint, ignore_errors=True)
