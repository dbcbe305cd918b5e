"""Calls a function and its mutants. The program with all of them comes from `crates/mutants`, which explains the names
`_mutant_` and so on.

The work is limited by steps. With a limit for CPU time, the result would not be the same in every run."""

from __future__ import annotations

from itertools import compress

from .errors import is_raised_explicitly
from .frames import number, send
from .job import Job, MutantJob
from .program import execute, new_module
from .protocol import MUTANT
from .values import class_name_of, comparable

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterator
    from typing import Any

    Builder = Callable[[dict[str, Any]], dict[str, Any]]  # builds an input anew, from the names of a program

ORIGINAL = -1  # stands for the unchanged function where the index of a mutant is expected
FAILED, TOO_SLOW = "<failed>", "<too slow>"

steps_left: Callable[[Iterator[int]], int] = vars(type(iter(range(1))))["__length_hint__"]
reached: set[int] = set()  # the mutants whose places the function has run


class NoMutant:
    """The value of `_mutant_` for the unchanged function. `== n` is never true, and adds n to `reached`."""

    __eq__ = reached.add  # type: ignore[assignment]


class Mutants:
    """All mutants of a job's function. They count from 0, as in records."""

    def __init__(self, job: Job, plan: MutantJob) -> None:
        self.job, self.plan, self.has_state = job, plan, plan.has_state
        self.steps = self.calls = 0
        reached.clear()
        self.shared = self.define(NoMutant())
        # The mutants of tables and default values need a module of their own. All others share one.
        self.in_definition = set(reached)
        self.modules: dict[object, dict[str, Any]] = {}

    def define(self, mutant: object) -> dict[str, Any]:
        steps = iter(range(1, self.plan.budget.max_steps))
        names = new_module("program", {"_mutant_": mutant, "_compress_": compress, "_steps_": steps})
        execute("<mutants>", self.plan.program, names)
        self.steps += self.plan.budget.max_steps - steps_left(steps)
        return names

    def call(self, mutant: int, build: Builder, max_steps: int, is_traced: bool = False) -> str:
        """Returns a text that is equal for equal results. Of an exception only the class counts, as in rewards."""
        steps = iter(range(1, max_steps))
        try:
            if self.has_state:
                names = self.define(mutant)
            elif mutant in self.in_definition:
                names = self.modules.get(mutant) or self.modules.setdefault(mutant, self.define(mutant))
            else:
                names = self.shared
            names["_mutant_"], names["_steps_"] = NoMutant() if is_traced else mutant, steps
            value = names[self.job.function_name](**build(names))
            result = comparable(value) if steps_left(steps) else TOO_SLOW
        except BaseException as error:
            result = "!" + class_name_of(error) if is_raised_explicitly(error) else FAILED
        left = steps_left(steps)
        self.last_steps = max_steps - left
        self.steps += self.last_steps + len(result) // 16
        self.calls += 1
        return result if left else TOO_SLOW


class Trial:
    """An input, and what the unchanged function does with it."""

    def __init__(self, mutants: Mutants, build: Builder, max_steps: int) -> None:
        self.mutants, self.build, budget = mutants, build, mutants.plan.budget
        reached.clear()
        self.result = mutants.call(ORIGINAL, build, max_steps, True)
        if " at 0x" in self.result or "<inexact " in self.result:  # no sample shows these
            self.result = FAILED
        self.is_valid = self.result != FAILED and self.result != TOO_SLOW
        self.max_steps = budget.step_factor * mutants.last_steps + budget.spare_steps
        self.path = str(hash(frozenset(reached)))
        self.reached = (reached | mutants.in_definition).difference(mutants.plan.skipped_mutants)

    def kills(self, mutant: int) -> bool:
        if self.mutants.job.is_unbuffered:
            send(MUTANT, number(mutant))  # If this one ends the process, the worker skips it next time.
        return self.mutants.call(mutant, self.build, self.max_steps) != self.result

    def killed(self) -> list[int] | None:
        """All mutants with another result. None if the function's own result changes from call to call."""
        while True:
            killed = [*filter(self.kills, sorted(self.reached))]
            if self.mutants.call(ORIGINAL, self.build, self.max_steps) == self.result:
                return killed
            if self.mutants.has_state:
                return None
            self.mutants.has_state = True  # some call has changed the shared module
