"""Finds out whether the repr() of a result shows all that its objects hold."""

from __future__ import annotations

from .values import is_library_class

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

MAX_PARTS = 10_000
CONTAINERS = (list, tuple, set, frozenset)
PLAIN_TYPES = (int, float, bool, str, bytes, complex)
PLAIN_MODULES = ("datetime", "decimal", "fractions")


def hides_fields(result: object, text: str) -> bool:
    """Whether an object of the program's classes holds a number, a string or a date that does not occur in `text`."""
    pending: list[tuple[Any, bool]] = [(result, False)]
    seen: dict[int, object] = {}
    while pending and len(seen) < MAX_PARTS:
        value, is_in_object = pending.pop()
        cls = type(value)
        if cls in PLAIN_TYPES or cls.__module__ in PLAIN_MODULES:
            if is_in_object and not is_shown(value, text):
                return True
        elif id(value) not in seen and not isinstance(value, type):
            seen[id(value)] = value
            is_own = is_own_class(cls)
            pending += [(part, is_in_object or is_own) for part in parts_of(value, is_own)]
    return False


def is_own_class(cls: type) -> bool:
    """The name of an enum's member says all about it."""
    return cls.__module__ in ("program", "examples") and not hasattr(cls, "__members__")


def is_shown(value: Any, text: str) -> bool:
    if type(value) is float and value.is_integer():
        return str(int(value)) in text or repr(value) in text
    escaped = repr(value)[1:-1] if type(value) is str else repr(value)
    return escaped in text or str(value) in text


def parts_of(value: Any, is_own: bool) -> list[object]:
    parts: list[object] = []
    if isinstance(value, dict):
        parts += [*dict.keys(value), *dict.values(value)]
    elif isinstance(value, CONTAINERS) or type(value).__name__ == "deque" and is_library_class(type(value)):
        parts += value
    if is_own:
        parts += getattr(value, "__dict__", {}).values()
        slots = [it for cls in type(value).__mro__ for it in vars(cls).values() if is_slot(it)]
        parts += [getattr(value, slot.__name__, None) for slot in slots if is_own_class(slot.__objclass__)]
    return parts


def is_slot(member: object) -> bool:
    return type(member).__name__ == "member_descriptor"
