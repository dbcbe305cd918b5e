"""Calls a function and its mutants. The program with all of them comes from `crates/mutants`, which explains the names
`_mutant_` and so on.

The work is limited by steps. With a limit for CPU time, the result would not be the same in every run."""

from __future__ import annotations

from itertools import compress

from .errors import is_raised_explicitly
from .frames import flush, number, send
from .job import Job, MutantJob
from .program import execute, new_module, with_keywords
from .protocol import MUTANT
from .values import SCALARS, class_name_of, comparable
from .weights import NO_WEIGHTS, WEIGHTS

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator
    from typing import Any

    Builder = Callable[[dict[str, Any]], dict[str, Any]]  # builds an input anew, from the names of a program

ORIGINAL = -1  # stands for the unchanged function where the index of a mutant is expected
STEPS_PER_FRAME = 2000  # Each frame restarts the clock of the time limit.
SIZED = {list, tuple, set, dict}
FEW_VALUES, MAX_VALUES = 64, 20_000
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
        self.steps = self.next_frame = 0
        reached.clear()
        self.shared = self.define(NoMutant())
        # The mutants of tables and default values need a module of their own. All others share one.
        self.in_definition = set(reached)
        self.modules: dict[object, dict[str, Any]] = {}

    def define(self, mutant: object) -> dict[str, Any]:
        steps = iter(range(1, self.plan.budget.max_steps))
        weights = NO_WEIGHTS if self.plan.budget.ignores_weights else WEIGHTS
        names = new_module("program", {"_mutant_": mutant, "_compress_": compress, "_steps_": steps, **weights})
        execute("<mutants>", self.plan.program, names)
        names["_function_"] = with_keywords(self.job, names.get(self.job.function_name))
        self.steps += self.plan.budget.max_steps - steps_left(steps) + self.plan.budget.definition_steps
        return names

    def module_of(self, mutant: int) -> dict[str, Any]:
        if self.has_state:
            return self.define(mutant)
        if mutant in self.in_definition:
            return self.modules.get(mutant) or self.modules.setdefault(mutant, self.define(mutant))
        return self.shared

    def announce(self, kind: bytes, index: int) -> None:
        """Says which input or mutant is next. A careful run says it each time, and skips what ends its process."""
        send(kind, number(index))
        flush()
        self.next_frame = 0 if self.job.is_unbuffered else self.steps + STEPS_PER_FRAME

    def call(self, build: Builder, max_steps: int, is_traced: bool = False) -> str:
        """Calls the unchanged function. Returns a text that is equal for equal results."""
        steps = iter(range(1, max_steps))
        try:
            names = self.module_of(ORIGINAL)
            names["_mutant_"], names["_steps_"] = NoMutant() if is_traced else ORIGINAL, steps
            value = names["_function_"](**build(names))
            result = comparable(value) if steps_left(steps) and not is_huge(value) else TOO_SLOW
        except BaseException as error:
            result = describe_error(error)
        left = steps_left(steps)
        self.last_steps = max_steps - left
        self.steps += self.last_steps + self.plan.budget.call_steps + len(result) // 16
        return result if left else TOO_SLOW


def is_huge(value: Any) -> bool:
    """A few steps can build a result whose description takes longer than the time limit, but only on a busy machine."""
    if type(value) not in SIZED or len(value) < FEW_VALUES:
        return False
    return len(value) > MAX_VALUES or sum([len(inner) for inner in value if type(inner) in SIZED]) > MAX_VALUES


def describe_error(error: BaseException) -> str:
    """Only the class of an exception counts, as in rewards."""
    return "!" + class_name_of(error) if is_raised_explicitly(error) else FAILED


class Trial:
    """An input, and what the unchanged function does with it."""

    def __init__(self, mutants: Mutants, build: Builder, max_steps: int) -> None:
        self.mutants, self.build, budget = mutants, build, mutants.plan.budget
        reached.clear()
        self.result = mutants.call(build, max_steps, True)
        if " at 0x" in self.result or "<inexact " in self.result:  # no sample shows these
            self.result = FAILED
        self.is_valid = self.result != FAILED and self.result != TOO_SLOW
        self.max_steps = budget.step_factor * mutants.last_steps + budget.spare_steps
        self.path = str(hash(frozenset(reached)))
        self.reached = (reached | mutants.in_definition).difference(mutants.plan.skipped_mutants)

    def each_kills(self, candidates: Iterable[int]) -> Iterator[bool]:
        """Whether each of these mutants has another result. Most of a search's time goes into this loop."""
        mutants, build, wanted = self.mutants, self.build, self.result
        allowed, shared, in_definition = range(1, self.max_steps), mutants.shared, mutants.in_definition
        max_cost = self.max_steps + mutants.plan.budget.call_steps + len(wanted) // 16
        for mutant in candidates:
            if mutants.steps >= mutants.next_frame:
                mutants.announce(MUTANT, mutant)
            steps = iter(allowed)
            try:
                names = mutants.module_of(mutant) if mutants.has_state or mutant in in_definition else shared
                names["_mutant_"] = mutant
                names["_steps_"] = steps
                value = names["_function_"](**build(names))
                differs = not steps_left(steps) or (repr if type(value) in SCALARS else comparable)(value) != wanted
            except BaseException as error:
                differs = wanted[:1] != "!" or describe_error(error) != wanted
            left = steps_left(steps)
            mutants.steps += max_cost - left
            yield differs or not left

    def killed(self) -> list[int] | None:
        """All mutants with another result. None if the function's own result changes from call to call."""
        candidates = sorted(self.reached)
        while True:
            killed = [*compress(candidates, self.each_kills(candidates))]
            if self.mutants.call(self.build, self.max_steps) == self.result:
                return killed
            if self.mutants.has_state:
                return None
            self.mutants.has_state = True  # some call has changed the shared module
