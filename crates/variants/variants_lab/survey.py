"""Tries a function with many settings. Finds its faults, and the calls that show what its switches do."""

from __future__ import annotations

import sys
from functools import cache
from itertools import islice
from random import Random

from .members import CRASH, FILE, Members, digest

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator
    from types import FrameType
    from typing import Any

RANDOM_SETTINGS = 14
PLAIN_TYPES = (type(None), bool, int, str, list, tuple, dict, set)
# A call that runs so many lines is taken for one that never ends.
MAX_LINES = 500_000
# In some setting, each switch must change this share of the results.
MIN_EFFECT = 0.03
# For so many settings, the table gets so many short calls on which each switch acts.
TELLING_SETTINGS, TELLING_CALLS = 6, 2


def odd_type(value: Any) -> str | None:
    """The name of a type in the value that is no plain data."""
    if type(value) not in PLAIN_TYPES:
        return type(value).__name__
    if isinstance(value, dict):
        value = [*value, *value.values()]
    if isinstance(value, (list, tuple, set)):
        return next(filter(None, map(odd_type, value)), None)
    return None


def tried_settings(members: Members) -> list[int]:
    count, random = len(members.switches), Random(0)
    rules = (1 << members.rule_count) - 1
    return [0, rules, (1 << count) - 1, *(random.getrandbits(count) for _ in range(RANDOM_SETTINGS))]


def failing_line(members: Members, error: Exception) -> str | None:
    line, frames = None, error.__traceback__
    while frames:
        if frames.tb_frame.f_code.co_filename == FILE:
            line = members.program.split("\n")[frames.tb_lineno - 1].strip()
        frames = frames.tb_next
    return line


def call_with_limit(members: Members, arguments: dict[str, Any]) -> object:
    lines_left = iter(range(MAX_LINES, 0, -1))

    def trace(frame: FrameType, event: str, argument: object) -> Any:
        if not next(lines_left, 0):
            raise TimeoutError(f"the call does not end within {MAX_LINES} lines")
        return trace

    before = sys.gettrace()
    sys.settrace(trace)
    try:
        return members.function(**arguments)
    finally:
        sys.settrace(before)


def try_call(members: Members, setting: int, call: int) -> int | dict[str, Any]:
    """The digest of the result, or a `Fault` of `src/check.rs`."""
    members.switch_to(setting)
    arguments, line = members.arguments(call), None
    try:
        result = call_with_limit(members, arguments)
    except Exception as error:
        fault, line = f"raises {type(error).__name__}: {str(error)[:200]}", failing_line(members, error)
    else:
        if arguments != members.arguments(call):
            fault = "changes an argument"
        elif odd := odd_type(result):
            fault = f"returns a {odd}, which is no plain data"
        else:
            return digest(result)
    on = ", ".join(name for name, value in members.values_of(setting).items() if value) or "no switch"
    given = ", ".join(f"{name}={value!r}" for name, value in members.arguments(call).items())
    return {"problem": f"with {on} on, {members.name}({given[:400]}) {fault}", "line": line}


def try_calls(members: Members, ordinary: int) -> dict[str, Any]:
    """Returns a `Result` of Rust: a digest of the results of each call, or the fault of the shortest one."""
    settings, digests = tried_settings(members), []
    for call in members.calls:
        results = [try_call(members, setting, call) for setting in settings[call % 2 :: 2]]
        if fault := next((it for it in results if isinstance(it, dict)), None):
            fault["problem"] += "" if call < ordinary else "; `generate_wide` has made this call"
            return {"Err": fault}
        digests.append(digest(results))
    if all(members.run(0, call) is None for call in members.calls):
        return {"Err": {"problem": f"{members.name} always returns None; it must return its result", "line": None}}
    return {"Ok": digests}


@cache
def result_of(members: Members, setting: int, call: int) -> object:
    return members.run(setting, call)


def acting(members: Members, setting: int, bit: int, calls: Iterable[int]) -> Iterator[int]:
    """The calls on which the other value of one switch gives another result."""
    return (it for it in calls if result_of(members, setting ^ 1 << bit, it) != result_of(members, setting, it))


def effect_of(members: Members, step: tuple[int, int]) -> dict[str, Any] | None:
    """Returns an `Effect` of `src/check.rs`, or None if the switch hardly acts."""
    bit, count = step
    calls, settings = range(count), tried_settings(members)
    wanted = max(1, round(MIN_EFFECT * count))
    base = next((it for it in settings if len([*islice(acting(members, it, bit, calls), wanted)]) == wanted), None)
    if base is None:
        return None
    base &= ~(1 << bit)
    call = next(acting(members, base, bit, calls))
    off, on = (repr(result_of(members, it, call))[:300] for it in (base, base | 1 << bit))
    telling = {call}
    for setting in [base, *settings[:TELLING_SETTINGS]]:
        telling.update(islice(acting(members, setting, bit, calls), TELLING_CALLS))
    return {"base": base, "call": call, "off": off, "on": on, "telling": sorted(telling)}


def classes(members: Members, step: tuple[int, int, int]) -> str:
    """A byte for each setting of a range: 0 for a crash, and otherwise a hash of the result of the call."""
    call, first, end = step
    arguments, untouched = members.arguments(call), members.arguments(call)
    known: dict[str, int] = {}
    found = bytearray(end - first)
    for setting in range(first, end):
        members.switch_to(setting)
        try:
            result = members.function(**arguments)
        except Exception:
            result = CRASH
        if arguments != untouched:
            arguments = members.arguments(call)
        elif result is not CRASH:
            text = repr(result)
            if text not in known:
                known[text] = 1 + digest(result) % 255
            found[setting - first] = known[text]
    return found.hex()
