"""Notices what a call does besides returning: it prints, or it changes its arguments."""

from __future__ import annotations

import sys

from .frames import field, flag, send
from .protocol import EFFECTS
from .values import comparable

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

UNCHANGEABLE = frozenset((int, float, bool, str, bytes, type(None)))

printed: set[bool] = set()


def watch_stdout() -> None:
    """The stream stays the same object, so that a program works as it does in the first run."""
    write = sys.stdout.write

    def noted_write(text: str) -> int:
        printed.add(True)
        return write(text)

    vars(sys.stdout)["write"] = noted_write


def state_of(value: object) -> str:
    try:
        return comparable(value) + comparable(getattr(value, "__dict__", None))
    except BaseException:
        return ""


def before_call(example: dict[str, Any]) -> dict[str, str]:
    """The state of each argument that a call can change."""
    states = {name: state_of(value) for name, value in dict.items(example) if type(value) not in UNCHANGEABLE}
    printed.clear()
    return states


def send_effects(example: dict[str, Any], before: dict[str, str], has_hidden_fields: bool) -> None:
    has_printed = bool(printed)
    changed = [field(name) for name, state in before.items() if state_of(dict.get(example, name)) != state]
    if has_printed or has_hidden_fields or changed:
        send(EFFECTS, flag(has_printed), flag(has_hidden_fields), *changed)
