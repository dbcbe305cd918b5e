"""Runs a job of any kind from its first frame to its last."""

from __future__ import annotations

from .calls import call, send_input
from .clock import shift_clock
from .draw import draw
from .effects import watch_stdout
from .errors import fail
from .evaluation import evaluate
from .frames import NO_TEXT, flush, number, send, send_limit, set_buffering
from .guard import restore_names
from .job import Job, example_order
from .machine import change_machine
from .program import DEFAULT_DIGIT_LIMIT, build_example, build_examples, define, reseed, seed, set_digit_limit
from .protocol import CALL, DEFINED, DRAW, EVALUATION, EXAMPLE_COUNT, FINISHED, RESTRICTED, SEARCH
from .search import run_rounds
from .set_order import add_reversing_builtin


def call_on_examples(job: Job) -> None:
    """Defines the function and calls it on its examples."""
    try:
        function, names = define(job)
        send(DEFINED)
        examples = build_examples(job, names)
    except BaseException as error:
        fail(error)
    send(EXAMPLE_COUNT, number(len(examples)))
    for turn, index in enumerate(example_order(job, len(examples))):
        if job.is_second_run and turn:
            # Defines everything anew, so that the call does not see what earlier calls changed in default arguments,
            # globals or classes. A sample shows what the function returns when it is called for the first time.
            names.clear()
            function, names = define(job)
            example = build_example(job, names, index)
        else:
            example = examples[index]
        reseed(job)
        if job.literal_examples and (job.is_second_run or not job.sends_inputs):
            send(CALL, number(index), NO_TEXT)  # the worker has the input already
            call(job, function, example)
        elif send_input(example, index):
            call(job, function, example)
        else:
            send_limit(b"output")


def run(job: Job, dialog_fd: int | None = None) -> None:
    """Runs a program and sends its results."""
    set_buffering(not job.is_unbuffered)
    seed(job)
    if job.is_second_run:
        source = job.program + (job.generator if job.kind == DRAW else job.examples)
        change_machine(source)
        shift_clock(source)
        add_reversing_builtin(job.program)
        watch_stdout()
        # Gives later objects of every size other addresses, on which the order in a set of plain objects depends.
        _padding = [bytes(size) for _ in range(3) for size in range(0, 480, 16)]
    send(RESTRICTED)  # after this frame, the worker blames every failure on the program and not on the sandbox
    if job.kind == EVALUATION:
        evaluate(job)
    elif job.kind == DRAW:
        draw(job)
    elif job.kind != SEARCH:
        call_on_examples(job)
    # The calls come first, because a mutant may change the modules of the process.
    if job.mutants or dialog_fd is not None:
        restore = restore_names
        try:
            set_digit_limit(DEFAULT_DIGIT_LIMIT)
            run_rounds(job, dialog_fd)
        except:  # noqa: E722 (the program may have shadowed `BaseException`)
            pass  # the last frame of the round is missing, so the worker ends the search
        restore()
    send(FINISHED)
    flush()
