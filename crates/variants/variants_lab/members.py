"""Runs the members of a function with switches. A setting is a number with one bit for each switch, the rules first."""

from __future__ import annotations

import marshal
import zlib

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterable
    from typing import Any

# Stands for a result that has not been computed, and for a call that raises an exception.
MISSING, CRASH = object(), object()
# A rule that is on must change this share of the results.
MIN_EFFECT = 0.03
# So many calls show whether a variant has the same results in another process.
REPEATED_CALLS = 60


class Skip(Exception):
    """A setting gives no variant. The text is the name of a `Skip` of the crate `records`."""


class Members:
    def __init__(self, task: dict[str, Any]) -> None:
        self.name: str = task["name"]
        self.program: str = task["program"]
        self.switches: list[str] = task["switches"]
        self.rule_count: int = task["rule_count"]
        self.fixed: dict[str, bool] = task["fixed"]
        self.calls = [bytes.fromhex(call) for call in task["calls"]]
        # Of the ordinary calls, the shortest come first. Of the wide ones, the most telling do.
        self.ordinary, self.wide = range(task["ordinary"]), range(task["ordinary"], len(self.calls))
        self.names: dict[str, Any] = dict(self.fixed)
        exec(compile(self.program, "<switched>", "exec"), self.names)
        self.function = self.names[self.name]
        self.current = -1
        self.values: dict[int, dict[str, bool]] = {}
        self.results: dict[int, list[object]] = {}

    def values_of(self, setting: int) -> dict[str, bool]:
        if setting not in self.values:
            self.values[setting] = {name: bool(setting >> bit & 1) for bit, name in enumerate(self.switches)}
        return self.values[setting]

    def rules_on(self, setting: int) -> list[int]:
        return [bit for bit in range(self.rule_count) if setting >> bit & 1]

    def arguments(self, call: int) -> dict[str, Any]:
        arguments: dict[str, Any] = marshal.loads(self.calls[call])
        return arguments

    def switch_to(self, setting: int) -> None:
        if setting != self.current:
            self.names.update(self.values_of(setting))
            self.current = setting

    def run(self, setting: int, call: int) -> object:
        self.switch_to(setting)
        try:
            return self.function(**marshal.loads(self.calls[call]))
        except Exception:
            return CRASH

    def result(self, setting: int, call: int) -> object:
        """Like `run`, but remembers the result until `forget`."""
        if setting not in self.results:
            self.results[setting] = [MISSING] * len(self.calls)
        known = self.results[setting]
        if known[call] is MISSING:
            known[call] = self.run(setting, call)
        return known[call]

    def forget(self) -> None:
        self.results.clear()

    def acts(self, setting: int, bit: int, call: int) -> bool:
        """Whether the other value of one switch gives another result."""
        return self.result(setting ^ 1 << bit, call) != self.result(setting, call)

    def acts_often(self, setting: int, bit: int) -> bool:
        wanted = max(1, round(MIN_EFFECT * len(self.ordinary)))
        # The calls in the middle are cheap, and long enough for most rules.
        start = len(self.ordinary) // 3
        for call in [*self.ordinary[start:], *range(start)]:
            wanted -= self.acts(setting, bit, call)
            if not wanted:
                return True
        return False

    def results_of(self, code: str, calls: Iterable[int]) -> list[object]:
        """The results of a variant's own code."""
        names: dict[str, Any] = {}
        try:
            exec(compile(code, "<variant>", "exec"), names)
            function = names[self.name]
            return [function(**marshal.loads(self.calls[call])) for call in calls]
        except Exception:
            raise Skip("crashes") from None

    def repeated_calls(self) -> range:
        return self.ordinary[:: max(1, len(self.ordinary) // REPEATED_CALLS)]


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


def digest(results: list[object]) -> int:
    return zlib.crc32(unordered(results).encode(errors="replace"))
