"""The work of one process. `src/job.rs` of the worker explains the fields."""

from __future__ import annotations

from .protocol import SECOND_RUN

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Sequence
    from typing import Any


class Budget:
    """The limits of the search, from `inputs::search::BUDGET`."""

    max_steps: int
    call_steps: int
    definition_steps: int
    step_factor: int
    spare_steps: int
    max_idle_steps: int
    ignores_weights: int
    max_finds: int
    max_result_chars: int
    wanted_values: int
    wanted_per_kind: int
    wanted_per_error: int
    max_paths: int

    def __init__(self, fields: dict[str, int]) -> None:
        self.__dict__ = fields


class MutantJob:
    program: str
    has_state: bool
    goal: int
    candidates: list[tuple[bytes, int, list[int]]]
    first_candidate: int
    wanted_kills: list[int]
    first_screened: int
    seen: list[tuple[str, str]]
    max_steps: int
    steps_left: int
    skipped_mutants: list[int]
    budget: Budget

    def __init__(self, fields: dict[str, Any]) -> None:
        self.__dict__ = fields
        self.budget = Budget(fields["budget"])


class Job:
    kind: int
    run: int
    function_name: str
    program: str
    examples: str
    literal_examples: list[bytes] | None  # each marshalled, by the worker or once they are built
    sends_inputs: bool
    example_indices: list[int] | None
    is_unbuffered: bool
    mutants: MutantJob | None
    is_scored: bool
    variadic: tuple[str, list[str]] | None  # the name of `*args`, and the parameters before it
    script: dict[str, Any]  # with `stdin`, only for a script
    stdin: str
    generator: str  # with `seeds`, only for a generator
    seeds: list[int]

    def __init__(self, fields: dict[str, Any]) -> None:
        self.__dict__ = fields
        self.mutants = fields["mutants"] and MutantJob(fields["mutants"])
        self.is_second_run = self.run == SECOND_RUN


def example_order(job: Job, count: int) -> Sequence[int]:
    """Indices of the examples to call. The default is all of them, in the second run in reverse order."""
    if job.example_indices is not None:
        return job.example_indices
    return range(count)[::-1] if job.is_second_run else range(count)
