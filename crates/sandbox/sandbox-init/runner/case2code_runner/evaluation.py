"""Runs a completion of a model in the same way as the published evaluation. Program, examples and the published script
share one module, and the text that they print is kept. So a program that interferes with the script, for example by
defining `r`, `ex`, `e` or its own `print`, has the same effect here. In addition, this code records the result of
each call itself."""

from __future__ import annotations

import _io
import builtins
import sys

from .calls import send_input
from .errors import fail, mark_wrong_signature, send_error
from .frames import field, finish, flag, number, send, send_limit
from .job import Job, example_order
from .program import new_module
from .protocol import (
    CALL,
    DEFINED,
    EXAMPLE_COUNT,
    FAILURE,
    MAX_EXAMPLES,
    MAX_REPR_BYTES,
    ONLY_RUN,
    PRINTED,
    RESULT,
    RETURNED,
)
from .values import is_genuine, is_literal

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterable
    from types import CodeType, FrameType
    from typing import Any

# What `reliability_guard` of the published script disables. The lists come from `human-eval`.
DISABLED_BUILTINS = "exit quit open help"
DISABLED_OS_FUNCTIONS = """kill makedirs link system putenv remove removedirs rmdir fchdir setuid fork forkpty killpg
rename renames truncate replace unlink fchmod fchown chmod chown chroot lchflags lchmod lchown getcwd chdir"""
DISABLED_MODULES = "ipdb joblib resource psutil tkinter"
DISABLED_FUNCTIONS = (("shutil", "rmtree move chown"), ("subprocess", "Popen"), ("sqlite3", "connect"))
# Modules that import one of the modules above.
IMPORTED_BY = {"shutil": ("tempfile", "zipfile", "tarfile"), "subprocess": ("platform", "webbrowser"), "sqlite3": ()}
# The published script puts these lines before the program. So `from __future__` imports, which must come first, fail
# here too.
PRELUDE = "import sys\nimport copy\nimport json\n"
MAX_PRINTED_BYTES, PRINTED_FRAME_BYTES = 8 << 20, 1 << 18


def disable_functions(source: str) -> None:
    import os

    for name in DISABLED_BUILTINS.split():
        setattr(builtins, name, None)
    os.environ["OMP_NUM_THREADS"] = "1"
    for name in DISABLED_OS_FUNCTIONS.split():
        setattr(os, name, None)
    for name in DISABLED_MODULES.split():
        sys.modules[name] = None  # type: ignore[assignment]
    for module, names in DISABLED_FUNCTIONS:
        # Importing these modules takes longer than most programs, so it happens only if the program may use them.
        if any(word in source for word in (module, *IMPORTED_BY[module])):
            try:
                imported = __import__(module)
            except ImportError:
                continue
            for name in names.split():
                setattr(imported, name, None)


def stack_depth() -> int:
    frame: FrameType | None = sys._getframe(1)
    count = 0
    while frame is not None:
        frame, count = frame.f_back, count + 1
    return count


def run_published_call(
    job: Job, call: CodeType, print_result: CodeType, print_error: CodeType, names: dict[str, Any]
) -> None:
    """Runs the body of the published loop for one example, and sends the result of the call."""
    is_scored = job.is_scored
    try:
        exec(call, names)
        value = names.get("r")
        exec(print_result, names)
    except Exception as error:
        names["e"] = error
        exec(print_error, names)
        names.pop("e", None)
        if is_scored:
            mark_wrong_signature(error, job.function_name)
        return send_error(error)
    try:
        text, literal = field(repr(value)), is_literal(value) or is_scored and is_genuine(value)
    except BaseException as error:
        return send_error(error)
    if len(text) > 4 * MAX_REPR_BYTES:
        return send_limit(b"output")
    send(RESULT, RETURNED, flag(literal), text, field(""))


def evaluate(job: Job) -> None:
    printed, examples = _io.BytesIO(), None
    sys.stdout = sys.__stdout__ = stdout = _io.TextIOWrapper(printed, encoding="utf-8", errors="strict")  # type: ignore[misc]
    try:
        disable_functions(job.program + job.examples)
        names = new_module("__main__")
        names["__file__"], names["__builtins__"] = "exec.py", builtins
        program = compile(PRELUDE + job.program + "\n\n" + job.examples, "<program>", "exec", 0, True)
        call = compile_step("r = " + job.function_name + "(**ex)")
        exec(compile_step("def reliability_guard(maximum_memory_bytes=None):\n    pass\n"), names)
        sys.setrecursionlimit(sys.getrecursionlimit() + stack_depth() + EXTRA_DEPTH)
        exec(program, names)
        send(DEFINED)
        if job.is_scored:
            names = dict(names)  # the script's variables must not replace those of the answer
        exec(compile_step(PRINT_INPUTS), names)
        exec(compile_step(PRINT_OUTPUTS_START), names)
        given = names["examples"]
        if not isinstance(given, (list, tuple)) or not 1 <= len(given) <= MAX_EXAMPLES:
            raise ValueError("the program spoilt the list `examples`")
        examples = given
        send(EXAMPLE_COUNT, number(len(examples)))
        turns: Iterable[tuple[int, Any]]
        if job.example_indices is None and not job.is_second_run:
            turns = enumerate(examples)  # like the published script: the program can change the list meanwhile
        else:
            turns = [(index, examples[index]) for index in example_order(job, len(examples))]
        print_call = compile_step(PRINT_CALL)
        print_result, print_error = compile_step(PRINT_RESULT), compile_step(PRINT_ERROR)
        for index, names["ex"] in turns:
            if job.run != ONLY_RUN and isinstance(names["ex"], dict):
                send_input(names["ex"], index)
            else:
                send(CALL, number(index), field(""))
            exec(print_call, names)
            run_published_call(job, call, print_result, print_error, names)
        exec(compile_step(PRINT_OUTPUTS_END), names)
        stdout.flush()
        content = printed.getbuffer()
    except BaseException as error:
        if examples is None:
            fail(error)
        finish()  # without the last frame, because the program has ended the script during the calls
    if len(content) > MAX_PRINTED_BYTES:
        send(FAILURE, b"output limit: all that it printed is longer than %d bytes" % MAX_PRINTED_BYTES)
        finish()
    for at in range(0, len(content), PRINTED_FRAME_BYTES):
        send(PRINTED, bytes(content[at : at + PRINTED_FRAME_BYTES]))


def compile_step(source: str) -> CodeType:
    return compile(source, "<evaluation>", "exec", 0, True)


# The code here is nested more deeply than the statements of a script. `stack_depth` counts the Python frames, and this
# number stands for the rest. It was measured, so that the deepest recursion that works in a script also works here
# (`crates/evaluate/tests/cases/recursion`).
EXTRA_DEPTH = 2 if sys.version_info < (3, 12) else 1

# The published script, step by step, with its spelling. `crates/evaluate/src/published.rs` looks for these markers in
# the printed text.
PRINT_INPUTS = """print("############ <|EXAMPLE INPUR START|> ############")
for ex in examples:
    print("<|EX|>", json.dumps(repr(ex)))
print("############ <|EXAMPLE INPUR END|> ############")
"""
PRINT_OUTPUTS_START = 'print("############ <|EXAMPLE OUTPUT START|> ############")'
PRINT_CALL = 'print("<|OUT|>")'
PRINT_RESULT = "print('<|RETURN|>', json.dumps(repr(r)))"
PRINT_ERROR = "print('<|EXCEPTION|>', json.dumps(str(type(e)) + ': ' + str(e)))"
PRINT_OUTPUTS_END = 'print("############ <|EXAMPLE OUTPUT END|> ############")'
