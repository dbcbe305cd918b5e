"""Records which lines of the program a call executes. `begin_lines()` and `end_lines()` stand around each call."""

from __future__ import annotations

import sys

from .program import compiled

TYPE_CHECKING = False
if TYPE_CHECKING:
    from types import CodeType, FrameType
    from typing import Any

lines: set[int] = set()
program_code: list[CodeType] = []
add_line = lines.add
monitoring = getattr(sys, "monitoring", None)  # since Python 3.12; much faster, as it reports each line only once

if monitoring:
    LINE_TOOL, LINE, DISABLE = 4, monitoring.events.LINE, monitoring.DISABLE
    # Python 3.13 reports the only line of `def f(x): return x` only together with the start of the function.
    EVENTS = LINE | monitoring.events.PY_START
    set_line_events = monitoring.set_local_events

    def record_line(_: CodeType, line: int) -> object:
        add_line(line)
        return DISABLE

    def begin_lines() -> None:
        lines.clear()
        if not program_code:
            program_code.append(compiled["<program>"])
            for code in program_code:  # also reaches what it appends
                program_code.extend([it for it in code.co_consts if type(it) is type(code)])
        for code in program_code:
            set_line_events(LINE_TOOL, code, EVENTS)

    def end_lines() -> None:
        for code in program_code:
            set_line_events(LINE_TOOL, code, 0)

    monitoring.use_tool_id(LINE_TOOL, "case2code")
    monitoring.register_callback(LINE_TOOL, LINE, record_line)
else:
    set_trace = sys.settrace

    def trace_line(frame: FrameType, event: str, _: object) -> Any:
        if event == "line":
            add_line(frame.f_lineno)
        return trace_line

    def trace_call(frame: FrameType, _event: str, _: object) -> Any:
        return trace_line if frame.f_code.co_filename == "<program>" else None

    def begin_lines() -> None:
        lines.clear()
        set_trace(trace_call)

    def end_lines() -> None:
        set_trace(None)


def executed_lines() -> bytes:
    return b"".join([line.to_bytes(4, "little") for line in sorted(lines)[:5000]]) if lines else b""
