"""Finds comparisons that only other settings need: in this variant they always have the same result."""

from __future__ import annotations

import ast
from random import Random

from .members import Members

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

# So many settings show which comparisons can go both ways.
TRIED_SETTINGS = 6


class NoteResults(ast.NodeTransformer):
    """Lets each comparison report its result to `_note_`. Each link of `a < b < c` counts by itself."""

    def __init__(self) -> None:
        self.count = 0

    def visit_Compare(self, node: ast.Compare) -> ast.expr:
        self.generic_visit(node)
        operands, links = [node.left, *node.comparators], []
        for at, operator in enumerate(node.ops):
            link = ast.Compare(operands[at], [operator], [operands[at + 1]])
            links.append(ast.Call(ast.Name("_note_", ast.Load()), [ast.Constant(self.count), link], []))
            self.count += 1
        return ast.BoolOp(ast.And(), [*links]) if links[1:] else links[0]


class Conditions:
    def __init__(self, members: Members) -> None:
        self.members = members
        # Twice the number of a comparison if it was false, and one more if it was true.
        self.seen: set[int] = set()
        self.names: dict[str, Any] = {**members.fixed, "_note_": self.note}
        noting = ast.fix_missing_locations(NoteResults().visit(ast.parse(members.program)))
        exec(compile(noting, "<conditions>", "exec"), self.names)
        self.open: set[int] = set()
        random = Random(0)
        for _ in range(TRIED_SETTINGS):
            self.seen.clear()
            self.run(random.getrandbits(len(members.switches)), members.repeated_calls())
            self.open |= {it for it in self.seen if it ^ 1 in self.seen}

    def note(self, number: int, result: object) -> object:
        self.seen.add(2 * number + bool(result))
        return result

    def run(self, setting: int, calls: range) -> None:
        self.names.update(self.members.values_of(setting))
        for call in calls:
            try:
                self.names[self.members.name](**self.members.arguments(call))
            except Exception:
                continue

    def has_decided_one(self, setting: int) -> bool:
        self.seen.clear()
        # Most settings need only the first few calls.
        for calls in self.members.repeated_calls(), self.members.ordinary:
            self.run(setting, calls)
            if all(it ^ 1 in self.seen for it in self.seen & self.open):
                return False
        return True
