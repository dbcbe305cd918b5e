"""Runs a variant and its mutants. Adds examples until no test asks for what the prompt leaves open."""

from __future__ import annotations

import sys
from itertools import compress

from .members import CRASH, Members

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from types import CodeType, FrameType
    from typing import Any

MAX_MUTANT_STEPS = 5000
# The results of a step must fit into one frame of the sandbox.
MAX_RESULT_CHARS = 40_000
FILE = "<variant>"


class Variant:
    def __init__(self, members: Members, plan: dict[str, Any]) -> None:
        self.members = members
        self.code = compile(plan["code"], FILE, "exec")
        names: dict[str, Any] = {}
        exec(self.code, names)
        self.function = names[members.name]
        self.results: dict[int, object] = {}
        self.shown: list[int] = plan["shown"]

    def result(self, call: int) -> object:
        if call not in self.results:
            try:
                self.results[call] = self.function(**self.members.arguments(call))
            except Exception:
                self.results[call] = CRASH
        return self.results[call]

    def show_one(self, tells: Callable[[int], bool], tests: list[int], spare: list[int]) -> bool:
        """If a test tells something, makes sure that an example does. Returns whether one does then."""
        if any(map(tells, self.shown)):
            return True
        test = next(filter(tells, tests), None)
        if test is not None:
            self.shown.append(next(filter(tells, spare), test))
        return test is not None

    def lines_run(self, call: int) -> set[int]:
        lines: set[int] = set()

        def trace(frame: FrameType, event: str, argument: object) -> Any:
            if frame.f_code.co_filename != FILE:
                return None
            lines.add(frame.f_lineno)
            return trace

        before = sys.gettrace()
        sys.settrace(trace)
        try:
            self.function(**self.members.arguments(call))
        finally:
            sys.settrace(before)
        return lines

    def running_shown_code(self, calls: list[int]) -> list[int]:
        """Those of the calls that run only lines which an example runs."""
        unseen = lines_of(self.function.__code__)
        shown: set[int] = set()
        for call in self.shown:
            shown |= self.lines_run(call)
            if unseen <= shown and self.has_one_function():
                return calls
        return [call for call in calls if self.lines_run(call) <= shown]

    def has_one_function(self) -> bool:
        return sum(isinstance(it, type(self.code)) for it in self.code.co_consts) == 1


def lines_of(code: CodeType) -> set[int]:
    from dis import findlinestarts

    inner = (lines_of(it) for it in code.co_consts if isinstance(it, type(code)))
    return {line for _, line in findlinestarts(code) if line}.union(*inner)


class Mutants:
    """Runs the program of `crates/mutants`, which has all mutants of a variant."""

    def __init__(self, variant: Variant, program: str) -> None:
        self.variant = variant
        steps = iter(range(1, MAX_MUTANT_STEPS))
        self.names: dict[str, Any] = {"_mutant_": -1, "_compress_": compress, "_steps_": steps}
        self.names |= dict.fromkeys(["_weigh_bits_", "_weigh_items_", "_weigh_size_"], lambda value, _: value)
        exec(compile(program, "<mutants>", "exec"), self.names)
        self.function = self.names[variant.members.name]

    def killing(self, mutant: int) -> Callable[[int], bool]:
        def kills(call: int) -> bool:
            self.names["_mutant_"], self.names["_steps_"] = mutant, iter(range(1, MAX_MUTANT_STEPS))
            try:
                return bool(self.function(**self.variant.members.arguments(call)) != self.variant.result(call))
            except Exception:
                return True

        return kills


def measure(members: Members, plan: dict[str, Any]) -> dict[str, Any] | None:
    """Returns a `Measured` of `src/make.rs`, or None if the code differs from the function with its switches."""
    variant, setting = Variant(members, plan), plan["setting"]
    tests, wide = ([it for it in plan[kind] if variant.result(it) is not CRASH] for kind in ("tests", "wide"))

    def differing(rival: int) -> Callable[[int], bool]:
        return lambda call: members.run(rival, call) != variant.result(call)

    for twin in plan["twins"]:
        variant.show_one(differing(twin), tests + wide, [])
    killed = 0
    if plan["mutant_count"]:
        mutants = Mutants(variant, plan["mutants"])
        for mutant in range(plan["mutant_count"]):
            killed += variant.show_one(mutants.killing(mutant), tests, plan["spare"])
    if any(map(differing(setting), {*variant.shown, *plan["tests"], *plan["wide"]})):
        return None
    # A wide call may kill further mutants. It is fair if it runs only code that the examples show.
    calls, room = [], MAX_RESULT_CHARS
    for call in dict.fromkeys(variant.shown + tests + variant.running_shown_code(wide)):
        text = repr(variant.result(call))
        if call in variant.shown or len(text) <= room:
            calls.append((call, text))
            room -= len(text)
    return {"calls": calls, "shown": len(variant.shown), "killed": killed}
