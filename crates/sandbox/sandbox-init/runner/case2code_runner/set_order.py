"""Lets the second run go through sets in the opposite order. The worker rewrites the program for that."""

from __future__ import annotations

import builtins

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator
    from typing import Any

NAME = "__reversed_set__"
MAX_DEPTH = 4


def reordered(items: Any) -> list[object]:
    """Reverses the items. The middle one would keep its place, so it changes places with the next."""
    order = [*items][::-1]
    middle = len(order) // 2
    if len(order) % 2 and middle:
        order[middle : middle + 2] = order[middle + 1], order[middle]
    return order


class ReversedSet:
    """Stands in for a set wherever its items are taken one by one."""

    __slots__ = ("items",)

    def __init__(self, items: Any) -> None:
        self.items = items

    def __iter__(self) -> Iterator[object]:
        # The set's own iterator runs along, so that it raises its error if the set changes meanwhile.
        pairs = zip(self.items, reordered(self.items))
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


def reversed_set(value: Any, is_deep: bool = False) -> object:
    if type(value) is set or type(value) is frozenset:
        return ReversedSet(value)
    return with_reversed_sets(value, MAX_DEPTH) if is_deep else value


def with_reversed_sets(container: Any, depth: int) -> object:
    """Returns a copy with stand-ins for its sets, or the container itself if it has none."""
    cls = type(container)
    if cls not in (list, tuple, dict) or not depth:
        return reversed_set(container)

    parts = [*container.values()] if cls is dict else container
    new_parts = [with_reversed_sets(part, depth - 1) for part in parts]
    if all(new is old for new, old in zip(new_parts, parts)):
        return container
    return dict(zip(container, new_parts)) if cls is dict else cls(new_parts)


def add_reversing_builtin(program: str) -> None:
    if NAME in program:
        vars(builtins)[NAME] = reversed_set
