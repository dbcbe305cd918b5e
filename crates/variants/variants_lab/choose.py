"""Chooses the calls that the prompt of a variant shows, and those that test an answer."""

from __future__ import annotations

import sys
from itertools import compress
from random import Random

from .members import CRASH, Members, Skip, digest

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterable
    from types import FrameType
    from typing import Any

# So many shown examples tell each switch from its other value, and so many tests.
SHOWN_PER_SWITCH, TESTS_PER_SWITCH = 2, 2
MIN_SHOWN, MAX_SHOWN, TESTS = 10, 30, 24
# So many wide calls are tests besides: the most telling ones, and random ones.
TELLING_TESTS, RANDOM_WIDE_TESTS = 16, 8
# Examples come from so many of the shortest calls, where that is possible.
SHORT_CALLS = 70
MAX_MUTANT_STEPS = 5000


class MutatedVariant:
    """Runs the program of `crates/mutants`, which has all mutants of a variant."""

    def __init__(self, members: Members, program: str, truth: list[object]) -> None:
        self.members, self.truth = members, truth
        steps = iter(range(1, MAX_MUTANT_STEPS))
        self.names: dict[str, Any] = {"_mutant_": -1, "_compress_": compress, "_steps_": steps}
        exec(compile(program, "<mutants>", "exec"), self.names)
        self.function = self.names[members.name]

    def is_killed(self, mutant: int, call: int) -> bool:
        self.names["_mutant_"], self.names["_steps_"] = mutant, iter(range(1, MAX_MUTANT_STEPS))
        try:
            return bool(self.function(**self.members.arguments(call)) != self.truth[call])
        except Exception:
            return True


class Choice:
    def __init__(self, members: Members, setting: int, truth: list[object], random: Random) -> None:
        self.members, self.setting, self.truth = members, setting, truth
        self.wide = sorted(members.wide[:TELLING_TESTS], key=lambda call: len(members.calls[call]))
        rest = members.wide[TELLING_TESTS:]
        self.wide += random.sample(rest, min(len(rest), RANDOM_WIDE_TESTS))
        truth += [members.result(setting, call) if call in self.wide else CRASH for call in members.wide]
        self.wide = [call for call in self.wide if truth[call] is not CRASH]
        # Short calls come first, in an order that differs from variant to variant.
        self.order = sorted(members.ordinary, key=lambda call: call + random.random() * SHORT_CALLS / 3)
        self.shown: list[int] = []
        # For each switch, the first shown call that its other value fails.
        self.witnesses: dict[int, int] = {}

    def acts(self, bit: int, call: int) -> bool:
        return self.members.acts(self.setting, bit, call)

    def show_first(self, tells: Callable[[int], bool], calls: Iterable[int]) -> bool:
        call = next((call for call in calls if call not in self.shown and tells(call)), None)
        if call is not None:
            self.shown.append(call)
        return call is not None

    def show_each_rule_alone(self) -> None:
        rules = self.members.rules_on(self.setting)
        for bit in rules:
            best, fewest = -1, len(rules)
            for place, call in enumerate(self.order):
                if not fewest or place >= 2 * SHORT_CALLS and best >= 0:
                    break
                if self.acts(bit, call):
                    others = sum(self.acts(other, call) for other in rules if other != bit)
                    best, fewest = (call, others) if others < fewest else (best, fewest)
            if best not in self.shown:
                self.shown.append(best)
        # A call on which no rule acts shows what all variants do. The very shortest ones say too little.
        self.show_first(lambda call: not any(self.acts(bit, call) for bit in rules), self.order[SHORT_CALLS // 2 :])

    def show_switch(self, bit: int) -> None:
        told = [call for call in self.shown if self.acts(bit, call)]
        while len(told) < SHOWN_PER_SWITCH and self.show_first(lambda call: self.acts(bit, call), self.order):
            told.append(self.shown[-1])
        if told:
            self.witnesses[bit] = min(told)

    def rule_out(self, rival: int) -> None:
        run, truth = self.members.run, self.truth
        likely = sorted(call for bit, call in self.witnesses.items() if (rival ^ self.setting) >> bit & 1)
        if any(run(rival, call) != truth[call] for call in likely + self.shown):
            return
        # Of several settings with the same results, only the lowest is a variant.
        if self.show_first(lambda call: run(rival, call) != truth[call], self.order):
            return
        if rival < self.setting:
            raise Skip("twin")
        # A test must not be the only call that tells the two apart.
        self.show_first(lambda call: run(rival, call) != truth[call], self.wide)

    def tests(self, random: Random) -> list[int]:
        """Long calls, in which state ends and begins again, calls for each switch, and random ones."""
        free = [call for call in self.members.ordinary if call not in self.shown]
        long = free[len(free) * 3 // 4 :]
        tests = random.sample(long, min(len(long), TESTS // 3))
        random.shuffle(free)
        for bit in self.witnesses:
            telling = (call for call in dict.fromkeys(tests + free) if self.acts(bit, call))
            tests += [next(telling, -1) for _ in range(TESTS_PER_SWITCH)]
            tests = [call for call in tests if call >= 0]
        return [*dict.fromkeys(tests + free)][:TESTS]

    def show_mutant(self, mutated: MutatedVariant, mutant: int, tests: list[int]) -> bool:
        """Makes sure that no ordinary test asks for what the prompt leaves open. Returns whether the mutant is killed."""

        def kills(call: int) -> bool:
            return mutated.is_killed(mutant, call)

        if any(map(kills, self.shown)):
            return True
        return self.show_first(kills, self.order[:SHORT_CALLS] + sorted(tests))


def lines_run(members: Members, code: str, calls: list[int]) -> list[set[int]]:
    """For each call, the lines of a variant that it runs."""
    names: dict[str, Any] = {}
    exec(compile(code, "<variant>", "exec"), names)
    lines: list[set[int]] = []

    def trace(frame: FrameType, event: str, argument: object) -> Any:
        if frame.f_code.co_filename != "<variant>":
            return None
        lines[-1].add(frame.f_lineno)
        return trace

    before = sys.gettrace()
    sys.settrace(trace)
    try:
        for call in calls:
            lines.append(set())
            names[members.name](**members.arguments(call))
    finally:
        sys.settrace(before)
    return lines


def fair_wide_tests(members: Members, code: str, choice: Choice) -> list[int]:
    """A wide call may kill further mutants. It is fair if it runs only code that the examples show."""
    if members.results_of(code, choice.wide) != [choice.truth[call] for call in choice.wide]:
        raise Skip("changed")
    shown = set().union(*lines_run(members, code, choice.shown))
    return [call for call, lines in zip(choice.wide, lines_run(members, code, choice.wide)) if lines <= shown]  # noqa: B905


def choose(members: Members, plan: dict[str, Any]) -> dict[str, Any]:
    """Returns a `Chosen` of `src/lib.rs`."""
    setting, random = plan["setting"], Random(plan["seed"])
    members.forget()
    truth = members.results_of(plan["code"], members.ordinary)
    if digest([truth[call] for call in members.repeated_calls()]) != plan["digest"]:
        raise Skip("unstable")
    if any(members.result(setting, call) != result for call, result in enumerate(truth)):
        raise Skip("changed")
    choice = Choice(members, setting, truth, random)
    choice.show_each_rule_alone()
    for bit in range(len(members.switches)):
        choice.show_switch(bit)
    for rival in range(1 << len(members.switches)):
        if rival != setting:
            choice.rule_out(rival)
    while len(choice.shown) < MIN_SHOWN and choice.show_first(lambda _: True, choice.order[SHORT_CALLS // 2 :]):
        pass
    tests = choice.tests(random)
    mutated = MutatedVariant(members, plan["mutants"], truth)
    survivors = [it for it in range(plan["mutant_count"]) if not choice.show_mutant(mutated, it, tests)]
    if len(choice.shown) > MAX_SHOWN:
        raise Skip("too_many_examples")
    calls = [*dict.fromkeys(choice.shown + tests + fair_wide_tests(members, plan["code"], choice))]
    return {
        "calls": [(call, repr(truth[call])) for call in calls],
        "shown": len(choice.shown),
        "survivors": survivors,
        "behaviour": digest(truth[: len(members.ordinary)]),
    }
