"""Calls a function once, and sends its input and its result."""

from __future__ import annotations

from .effects import before_call, send_effects
from .errors import MAX_TEXT, mark_wrong_signature, send_error
from .fields import hides_fields
from .frames import NO_TEXT, field, flag, number, send, send_limit
from .guard import restore_names
from .job import Job
from .lines import begin_lines, end_lines, executed_lines
from .program import program_digit_limit, set_digit_limit, with_keywords
from .protocol import CALL, MAX_REPR_BYTES, ONLY_RUN, RESULT, RETURNED
from .values import canonical_text, class_name_of, describe, is_genuine

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any


def send_input(example: dict[str, Any], index: int) -> bool:
    """Sends the input of a call before the call can change it. Returns whether it fits into a record."""
    pairs = []
    fields: list[bytes] = []
    set_digit_limit(0)
    for name, value in dict.items(example):
        try:
            text, literal = describe(value)
        except BaseException:
            text, literal = "<" + class_name_of(value) + " whose repr() failed>", False
        pairs.append(repr(name) + ": " + text)
        fields += field(name), flag(literal), field(text)
    text = "{" + ", ".join(pairs) + "}"
    whole = field(text)
    fits = len(whole) <= MAX_REPR_BYTES
    if fits:
        send(CALL, number(index), whole, *fields)
    else:
        send(CALL, number(index), field(text[:MAX_TEXT]))
    return fits


def call(job: Job, function: Callable[..., object], example: dict[str, Any]) -> None:
    """Calls the function and sends the result."""
    restore = restore_names
    is_scored = job.is_scored
    positional = example.pop("*", ()) if is_scored else ()
    try:
        if not is_scored:
            function = with_keywords(job, function)
        before = before_call(example) if job.is_second_run else None
        set_digit_limit(program_digit_limit[0])
        if job.is_second_run:
            begin_lines()
        try:
            value = function(*positional, **example)
        finally:
            restore()
            if job.is_second_run:
                end_lines()
            set_digit_limit(0)
        text, literal = describe(value, True)
        literal = literal or is_scored and is_genuine(value)
        result, canonical_result = field(text), NO_TEXT
        if len(result) > MAX_REPR_BYTES:
            value = None
            return send_limit(b"output")
        if job.run != ONLY_RUN:
            is_canonical = literal and "{" not in text
            canonical_result = result if is_canonical else field(canonical_text(value)[:MAX_REPR_BYTES])
        if before is not None:
            send_effects(example, before, not literal and hides_fields(value, text))
        value = None  # runs `__del__` now, so that it counts as part of this call if it hangs
    except BaseException as error:
        if is_scored:
            mark_wrong_signature(error, job.function_name)
        return send_error(error)
    send(RESULT, RETURNED, flag(literal), result, canonical_result, executed_lines())
