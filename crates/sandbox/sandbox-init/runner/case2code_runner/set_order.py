"""Lets the second run go through sets in the opposite order. The worker rewrites the program for that."""

from __future__ import annotations

import builtins

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator
    from typing import Any

NAME = "__reversed_set__"


class ReversedSet:
    """Stands in for a set wherever its items are taken one by one."""

    __slots__ = ("items",)

    def __init__(self, items: Any) -> None:
        self.items = items

    def __iter__(self) -> Iterator[object]:
        # The set's own iterator runs along, so that it raises its error if the set changes meanwhile.
        pairs = zip(self.items, [*self.items][::-1])
        return map(tuple.__getitem__, pairs, [1] * len(self.items))

    def __len__(self) -> int:
        return len(self.items)

    def __repr__(self) -> str:
        if not self.items:
            return repr(self.items)
        text = "{" + repr([*self])[1:-1] + "}"
        return text if type(self.items) is set else "frozenset(" + text + ")"

    def pop(self) -> object:
        if type(self.items) is not set or not self.items:
            return self.items.pop()
        last = [*self.items][-1]
        self.items.remove(last)
        return last


def reversed_set(value: object) -> object:
    return ReversedSet(value) if type(value) is set or type(value) is frozenset else value


def add_reversing_builtin(program: str) -> None:
    if NAME in program:
        vars(builtins)[NAME] = reversed_set
