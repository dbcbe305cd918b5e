"""Carries out the rounds of the search for inputs. `crates/inputs/src/search.rs` plans them."""

from __future__ import annotations

from itertools import compress, islice
from marshal import loads as load_value
from posix import read

from .frames import field, flush, number, send
from .job import Job, MutantJob
from .mutants import TOO_SLOW, Mutants, Trial
from .program import build_example, build_examples, seed
from .protocol import (
    CANDIDATE,
    EXPLORE,
    MEASURE,
    OBSERVATION,
    STEPS,
    TRIAL_FAILED,
    TRIAL_RAISED,
    TRIAL_RETURNED,
    WAITING,
    WEIGH,
)

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator

    from .mutants import Builder


def builder(candidate: bytes) -> Builder:
    if candidate[:1] == b"{":  # a marshalled dict; all others are its source
        return lambda names: load_value(candidate)
    code = compile(load_value(candidate), "<examples>", "eval", 0, True)
    return lambda names: eval(code, names)


def example_builder(job: Job, index: int) -> Builder:
    return lambda names: build_example(job, dict(names), index)


class Wanted:
    """What the examples so far do not show often enough."""

    def __init__(self, plan: MutantJob) -> None:
        self.budget = plan.budget
        self.kills = {mutant: count for mutant, count in enumerate(plan.wanted_kills) if count}
        self.results: dict[str, int] = {}
        self.paths: dict[str, int] = {}
        self.idle_steps: dict[str, int] = {}  # what the mutants have taken on each path since the last kill there
        for result, path in plan.seen:
            self.add(result, path, [])

    def add(self, result: str, path: str, killed: list[int]) -> None:
        self.results[result] = self.results.get(result, 0) + 1
        self.paths[path] = self.paths.get(path, 0) + 1
        self.kills = {it: count - (it in killed) for it, count in self.kills.items() if count > (it in killed)}

    def screen(self, trial: Trial) -> list[int] | None:
        """Runs only the mutants that need further kills. An input without any kill would count as not measured, so it
        gets the first of the others that it kills."""
        others = sorted(trial.reached.difference(self.kills))
        trial.reached.intersection_update(self.kills)
        killed = trial.killed()
        if killed == []:
            return [*islice(compress(others, trial.each_kills(others)), 1)]
        self.add(trial.result, trial.path, killed or [])
        return killed

    def is_shown_by(self, trial: Trial) -> bool:
        budget, count = self.budget, self.results.get(trial.result, 0)
        if trial.result in ("None", "True", "False"):
            is_rare = count < budget.wanted_per_kind
        elif trial.result[:1] == "!" or count and len(self.results) < budget.wanted_per_kind:
            is_rare = count < budget.wanted_per_error
        else:
            is_rare = not count and len(self.results) < budget.wanted_values
        is_rare = is_rare or self.paths.get(trial.path, 0) < 2 and len(self.paths) < budget.max_paths
        return is_rare or self.has_kill(trial)

    def has_kill(self, trial: Trial) -> bool:
        """Gives up on a path whose mutants seem unable to differ, so that the budget goes to other paths."""
        idle_steps, before = self.idle_steps.get(trial.path, 0), trial.mutants.steps
        if idle_steps > self.budget.max_idle_steps:
            return False
        has_kill = any(trial.each_kills(sorted(trial.reached.intersection(self.kills))))
        self.idle_steps[trial.path] = 0 if has_kill else idle_steps + trial.mutants.steps - before
        return has_kill


def observe(job: Job, plan: MutantJob, mutants: Mutants) -> Iterator[tuple[int, Trial, list[int] | None]]:
    """Yields the inputs to report: the index of each, its trial, and the mutants that it kills unless it has failed."""
    budget, wanted, finished_groups, finds = plan.budget, Wanted(plan), set(), 0
    count = len(plan.candidates or build_examples(job, dict(mutants.shared)))
    for index in range(plan.first_candidate, count):
        if mutants.steps > plan.steps_left or finds == budget.max_finds:
            return
        source, group, required = plan.candidates[index] if plan.candidates else (b"", 0, [])
        if group in finished_groups:
            continue
        if mutants.steps >= mutants.next_frame:
            mutants.announce(CANDIDATE, index)
        build = builder(source) if source else example_builder(job, index)
        trial = Trial(mutants, build, plan.max_steps)
        if plan.goal == WEIGH:
            if trial.result != TOO_SLOW:
                yield index, trial, None
        elif plan.goal == MEASURE:
            if trial.result != TOO_SLOW and not trial.is_valid:
                yield index, trial, None
            elif trial.is_valid:
                yield index, trial, wanted.screen(trial) if index >= plan.first_screened else trial.killed()
        elif not trial.is_valid or len(trial.result) > budget.max_result_chars:
            continue
        elif plan.goal == EXPLORE:
            if wanted.is_shown_by(trial) and (killed := trial.killed()) is not None:
                wanted.add(trial.result, trial.path, killed)
                finds += 1
                yield index, trial, killed
        elif trial.reached.issuperset(required) and all(trial.each_kills(required)):
            finished_groups.add(group)
            yield index, trial, trial.killed()


def run_round(job: Job, plan: MutantJob) -> None:
    mutants = Mutants(job, plan)
    for index, trial, killed in observe(job, plan, mutants):
        status = TRIAL_FAILED if killed is None else TRIAL_RAISED if trial.result[:1] == "!" else TRIAL_RETURNED
        result = field(trial.result[: plan.budget.max_result_chars])
        send(OBSERVATION, number(index), number(status), result, field(trial.path), *map(number, killed or ()))
    send(STEPS, number(min(mutants.steps, plan.steps_left)))


def receive(fd: int) -> bytes:
    length, message = int.from_bytes(read(fd, 4), "little"), b""
    while len(message) < length and (part := read(fd, length - len(message))):
        message += part
    return message


def run_rounds(job: Job, dialog_fd: int | None) -> None:
    """In a dialog, runs further rounds until the worker ends the process. They reuse only the compiled program, so a
    round has the same results as in a process of its own."""
    if job.mutants:
        run_round(job, job.mutants)
    while dialog_fd is not None:
        send(WAITING)
        flush()
        seed(job)
        run_round(job, MutantJob(load_value(receive(dialog_fd))))
