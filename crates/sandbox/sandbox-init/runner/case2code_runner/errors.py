"""Describes and reports the exceptions of a program."""

from __future__ import annotations

import opcode

from .frames import field, finish, flag, send, send_limit
from .lines import executed_lines
from .protocol import FAILURE, RAISED, RESULT
from .values import class_name_of, hide_addresses

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from types import TracebackType
    from typing import NoReturn

MAX_TEXT = 4096  # longest class name or message of an exception, in characters
WRONG_SIGNATURE = "wrong signature: "  # `crates/reward/src/expected.rs` looks for it
RAISE_OPCODE = opcode.opmap["RAISE_VARARGS"]
# An exception can define an attribute with this name.
get_traceback: Callable[[BaseException], TracebackType | None] = vars(BaseException)["__traceback__"].__get__


def send_error(error: BaseException) -> None:
    """Sends the exception that a call raised."""
    try:
        class_name, message, is_explicit = describe_error(error)
    except MemoryError:
        return send_limit(b"memory")
    send(RESULT, RAISED, flag(is_explicit), field(class_name), field(message), executed_lines())


def mark_wrong_signature(error: BaseException, function_name: str) -> None:
    """Marks a TypeError that arose because the function does not take the arguments. Its body has not run then."""
    if type(error) is not TypeError or is_raised_explicitly(error):
        return
    traceback = get_traceback(error)
    traceback = traceback and traceback.tb_next
    if traceback and traceback.tb_frame.f_code.co_filename == "<evaluation>":
        traceback = traceback.tb_next
    # Behind a decorator, only the message shows which call failed.
    if traceback is None or str(error).startswith(function_name + "() "):
        error.args = (WRONG_SIGNATURE + str(error),)


def describe_error(error: BaseException) -> tuple[str, str, bool]:
    """Class and message of an exception, and whether a `raise` or `assert` in the program raised it."""
    if issubclass(type(error), MemoryError):
        raise MemoryError  # not `error` itself, which would then keep the memory of the call alive
    try:
        message = hide_addresses(str(error))[:MAX_TEXT]
    except MemoryError:
        raise
    except BaseException:
        message = "<str() of the exception failed>"
    return class_name_of(error)[:MAX_TEXT], message, is_raised_explicitly(error)


def is_raised_explicitly(error: BaseException) -> bool:
    traceback = get_traceback(error)
    if traceback is None:
        return False
    while traceback.tb_next is not None:
        traceback = traceback.tb_next
    code = traceback.tb_frame.f_code
    return code.co_filename in ("<program>", "<mutants>") and code.co_code[traceback.tb_lasti] == RAISE_OPCODE


def fail(error: BaseException) -> NoReturn:
    """Reports an exception outside of the calls and ends the process."""
    try:
        class_name, message, _ = describe_error(error)
        send(FAILURE, (class_name + ": " + message).encode("utf-8", "backslashreplace"))
    except MemoryError:
        send(FAILURE, b"memory limit")
    finish()
