"""Runs the members of a function with switches. A setting is a number with one bit for each switch, the rules first."""

from __future__ import annotations

import marshal
import zlib

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

# Stands for the result of a call that raises an exception.
CRASH = object()
FILE = "<switched>"


class Members:
    def __init__(self, task: dict[str, Any]) -> None:
        self.name: str = task["name"]
        self.program: str = task["program"]
        self.switches: list[str] = task["switches"]
        self.rule_count: int = task["rule_count"]
        self.fixed: dict[str, bool] = task["fixed"]
        # A job has only the calls that it needs, by their indices.
        self.calls = {index: bytes.fromhex(call) for index, call in task["calls"]}
        self.names: dict[str, Any] = dict(self.fixed)
        exec(compile(self.program, FILE, "exec"), self.names)
        self.function = self.names[self.name]
        self.values: dict[int, dict[str, bool]] = {}

    def values_of(self, setting: int) -> dict[str, bool]:
        if setting not in self.values:
            self.values[setting] = {name: bool(setting >> bit & 1) for bit, name in enumerate(self.switches)}
        return self.values[setting]

    def arguments(self, call: int) -> dict[str, Any]:
        arguments: dict[str, Any] = marshal.loads(self.calls[call])
        return arguments

    def switch_to(self, setting: int) -> None:
        self.names.update(self.values_of(setting))

    def run(self, setting: int, call: int) -> object:
        self.switch_to(setting)
        try:
            return self.function(**marshal.loads(self.calls[call]))
        except Exception:
            return CRASH


def unordered(value: object) -> str:
    """A text that does not depend on the order in sets and dicts."""
    if isinstance(value, dict):
        return repr(sorted(map(unordered, value.items())))
    if isinstance(value, (set, frozenset)):
        return repr(sorted(map(unordered, value)))
    text = repr(value)
    if isinstance(value, (list, tuple)) and "{" in text:
        return repr([unordered(item) for item in value])
    return text


def digest(value: object) -> int:
    return zlib.crc32(unordered(value).encode(errors="replace"))
