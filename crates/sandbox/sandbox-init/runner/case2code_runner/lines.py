"""Records which lines of the program a call executes, and counts its steps, which are these lines with their
repetitions. `begin_lines()` and `end_lines()` stand around each call."""

from __future__ import annotations

import sys

from .program import compiled

TYPE_CHECKING = False
if TYPE_CHECKING:
    from types import CodeType, FrameType
    from typing import Any

MAX_STEPS = 1000

lines: set[int] = set()
steps = [0]
set_trace = sys.settrace
program_code: list[CodeType] = []
add_line = lines.add
monitoring = getattr(sys, "monitoring", None)  # since Python 3.12; much faster, as it reports each line only once


def trace_call(frame: FrameType, _event: str, _: object) -> Any:
    return trace_line if frame.f_code.co_filename == "<program>" else None


if monitoring:
    LINE_TOOL, LINE, DISABLE = 4, monitoring.events.LINE, monitoring.DISABLE
    # Python 3.13 reports the only line of `def f(x): return x` only together with the start of the function.
    EVENTS = LINE | monitoring.events.PY_START
    set_line_events = monitoring.set_local_events

    def record_line(_: CodeType, line: int) -> object:
        add_line(line)
        return DISABLE

    def trace_line(frame: FrameType, event: str, _: object) -> Any:
        if event == "line":
            steps[0] += 1
            if steps[0] >= MAX_STEPS:
                set_trace(None)
        return trace_line

    def begin_lines() -> None:
        lines.clear()
        steps[0] = 0
        if not program_code:
            program_code.append(compiled["<program>"])
            for code in program_code:  # also reaches what it appends
                program_code.extend([it for it in code.co_consts if type(it) is type(code)])
        for code in program_code:
            set_line_events(LINE_TOOL, code, EVENTS)
        set_trace(trace_call)

    def end_lines() -> None:
        set_trace(None)
        for code in program_code:
            set_line_events(LINE_TOOL, code, 0)

    monitoring.use_tool_id(LINE_TOOL, "case2code")
    monitoring.register_callback(LINE_TOOL, LINE, record_line)
else:

    def trace_line(frame: FrameType, event: str, _: object) -> Any:
        if event == "line":
            add_line(frame.f_lineno)
            steps[0] += 1
        return trace_line

    def begin_lines() -> None:
        lines.clear()
        steps[0] = 0
        set_trace(trace_call)

    def end_lines() -> None:
        set_trace(None)


def executed_lines() -> bytes:
    """The number of steps, followed by the numbers of the lines."""
    if not lines:
        return b""
    return b"".join([number.to_bytes(4, "little") for number in [min(steps[0], MAX_STEPS), *sorted(lines)[:5000]]])
