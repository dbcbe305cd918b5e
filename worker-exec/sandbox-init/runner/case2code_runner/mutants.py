"""Finds out which mutants the examples kill, and looks for further inputs that kill the surviving ones.
The program with all mutants comes from `crates/mutants`, which explains the names `_mutant_` and so on.

The work is limited by steps, which are turns of loops and recursive calls. With a limit for CPU time, the result would
not be the same in every run."""

from __future__ import annotations

from itertools import compress
from marshal import loads as load_value

from .calls import call, send_input
from .errors import is_raised_explicitly
from .frames import flush, number, send
from .job import Job, MutantJob
from .program import build_examples, execute, new_module
from .protocol import ADDED, CANDIDATE, KILLED, MUTANT, MUTANTS_BEGIN
from .values import class_name_of, comparable

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator
    from typing import Any

    Builder = Callable[[dict[str, Any]], dict[str, Any]]
    Expectation = tuple[str | None, int, bool, set[int]]  # see `Mutants.expect`

ORIGINAL = -1  # stands for the unchanged function where the index of a mutant is expected

steps_left: Callable[[Iterator[int]], int] = vars(type(iter(range(1))))["__length_hint__"]
reached: set[int] = set()  # the mutants whose places the function has run


class NoMutant:
    """The value of `_mutant_` for the unchanged function. `== n` is never true, and adds n to `reached`."""

    __eq__ = reached.add  # type: ignore[assignment]


def builder(candidate: bytes) -> Builder:
    """Returns a function that builds a further input anew each time, from the names of a program."""
    if candidate[:1] == b"{":  # a marshalled dict; all others are its source
        return lambda names: load_value(candidate)
    code = compile(load_value(candidate), "<examples>", "eval", 0, True)
    return lambda names: eval(code, names)


class Mutants:
    """All mutants of a job's function. They count from 0, as in records."""

    def __init__(self, job: Job, plan: MutantJob) -> None:
        self.job, self.plan, self.budget, self.steps = job, plan, plan.budget, 0
        self.functions: dict[int, tuple[Callable[..., object], dict[str, Any]]] = {}
        reached.clear()
        self.examples = self.define(ORIGINAL)
        self.reached_by_definition = set(reached)  # such as the mutants of default values

    def define(self, mutant: int) -> Iterable[dict[str, Any]]:
        """Defines a mutant in a module of its own. Returns examples that no other call has changed."""
        choice = NoMutant() if mutant == ORIGINAL else mutant
        names: dict[str, Any] = {
            "_mutant_": choice,
            "_compress_": compress,
            "_steps_": iter(range(1, self.budget.max_steps)),
        }
        names, literals = new_module("program", names), self.job.literal_examples
        execute("<mutants>", self.plan.program, names)
        examples = map(load_value, literals) if literals else build_examples(self.job, names)
        self.functions[mutant] = names[self.job.function_name], names
        return examples

    def call(self, mutant: int, example: dict[str, Any], max_steps: int, may_raise: bool = True) -> str | None:
        """Calls a mutant. Returns a text that is equal for equal results, or None if the function fails by accident or
        takes too many steps. Of an exception, only the class counts, because its message may only repeat the input."""
        function, names = self.functions[mutant]
        names["_steps_"] = steps = iter(range(1, max_steps))
        try:
            value = function(**example)
            return comparable(value) if steps_left(steps) else None
        except BaseException as error:
            is_result = may_raise and steps_left(steps) and is_raised_explicitly(error)
            return "!" + class_name_of(error) if is_result else None
        finally:
            self.steps += max_steps - steps_left(steps)

    def expect(self, example: dict[str, Any], max_steps: int) -> Expectation:
        """Calls the function itself. Returns its result, how many steps a mutant may take, whether the result is an
        exception, and the mutants that can have another result."""
        reached.clear()
        before = self.steps
        result = self.call(ORIGINAL, example, max_steps)
        max_steps = 3 * (self.steps - before) + self.budget.spare_steps
        if result is None or " at 0x" in result or "<inexact " in result:  # no sample shows these
            return None, max_steps, False, set()
        return result, max_steps, result.startswith("!"), reached | self.reached_by_definition

    def kills(self, mutant: int, build: Builder, result: str, max_steps: int, raises: bool) -> bool:
        """Whether a mutant has another result for a further input."""
        try:
            example = build(self.functions[mutant][1])
        except Exception:  # the input needs a constant that this mutant changes
            return False
        return self.call(mutant, example, max_steps, raises) != result

    def begin(self, kind: bytes, index: int) -> None:
        """Tells the worker which mutant or input is next. If that ends the process, the worker skips it next time."""
        if self.job.is_unbuffered:
            send(kind, number(index))

    def measure(self, expected: list[Expectation]) -> list[list[int]] | None:
        """For each example, the mutants that it kills. None if they take too many steps."""
        killed: list[list[int]] = [[] for _ in expected]
        for mutant in range(self.plan.mutant_count):
            if self.steps > self.budget.max_measure_steps:
                return None
            self.begin(MUTANT, mutant)
            if mutant in self.plan.skipped_mutants:
                continue
            try:
                examples, kills = self.define(mutant), 0
            except Exception:
                continue
            for example, (result, max_steps, raises, affected), killed_by_example in zip(examples, expected, killed):
                if mutant in affected and self.call(mutant, example, max_steps, raises) != result:
                    killed_by_example.append(mutant)
                    kills += len(result or "") <= self.budget.max_added_text  # a prompt may leave out a longer example
                    if kills == self.budget.max_kills:
                        break
        return killed

    def search(self, alive: list[int], results: list[str], min_results: int) -> Iterator[tuple[int, list[int]]]:
        """Tries the further inputs. Yields the useful ones: the index of each, and the mutants that it kills."""
        self.steps = 0
        # If a function has few results, each needs two examples: one to show, and one to test an answer with.
        rare = (
            {it for it in results if results.count(it) == 1}
            if len(set(results)) < self.budget.min_results <= len(results)
            else set()
        )
        max_search_steps = self.budget.mean_search_steps * len(self.plan.candidates)
        has_results = False
        for index, candidate in enumerate(self.plan.candidates):
            has_results = has_results or len(results) >= min_results and len(set(results)) > 1
            if not alive and not rare and has_results or self.steps > max_search_steps:
                return
            self.begin(CANDIDATE, index)
            try:
                build = builder(candidate)
                example = build(self.functions[ORIGINAL][1])
            except Exception:  # such as the 30th of February
                continue
            result, max_steps, raises, affected = self.expect(example, self.budget.max_candidate_steps)
            if result is None or len(result) > self.budget.max_added_text:
                continue
            for mutant in alive:
                if mutant in affected and self.kills(mutant, build, result, max_steps, raises):
                    break
            else:
                if result not in rare and (raises or has_results or result in results and len(results) > 2):
                    continue
            if self.kills(ORIGINAL, build, result, max_steps, raises):
                continue  # the result changes from call to call, so the input would make the function unstable
            defined = sorted(affected.intersection(self.functions))
            killed = [it for it in defined if self.kills(it, build, result, max_steps, raises)]
            alive = [mutant for mutant in alive if mutant not in killed]
            rare.discard(result)
            if result not in results and len(set(results)) < self.budget.min_results <= len(results):
                rare.add(result)
            results.append(result)
            yield index, killed


def run_mutants(job: Job, plan: MutantJob, function: Callable[..., object], names: dict[str, Any]) -> None:
    """Runs all mutants on the examples, and then on further inputs. Adds the inputs that `search` finds useful."""
    send(MUTANTS_BEGIN)
    flush()  # the results of the calls must not get lost if a mutant ends the process
    mutants, budget = Mutants(job, plan), plan.budget
    examples = enumerate(mutants.examples)
    expected: list[Expectation] = [
        (None, 0, False, set()) if index in plan.skipped_examples else mutants.expect(it, budget.max_steps)
        for index, it in examples
    ]
    killed = mutants.measure(expected)
    if killed is None:
        return
    alive = sorted(set(mutants.functions).difference([ORIGINAL], *killed))
    if alive and any(max_steps == 3 * budget.max_steps + budget.spare_steps for _, max_steps, _, _ in expected):
        return  # nobody knows which mutants an example kills if the function takes too many steps for it
    results = [result for result, _, raises, _ in expected if result is not None and not raises]
    found = mutants.search(alive, results, min(budget.min_results, len(expected)))
    for _, (index, mutants_of_input) in zip(range(budget.max_added), found):
        send(ADDED, number(index))
        example = builder(plan.candidates[index])(names)
        send_input(example, len(killed))
        call(job, function, example)
        killed.append(mutants_of_input)
    for mutants_of_example in killed:
        send(KILLED, *[number(mutant) for mutant in mutants_of_example])
