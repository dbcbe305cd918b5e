"""Turns what a client has returned into JSON that the server can read."""

from __future__ import annotations

import dataclasses
import json
from collections.abc import Mapping
from enum import Enum
from typing import Any

from ._server import sendable


def sendable_answer(answer: Any) -> Any:
    """Raises ``TypeError`` for an object that holds no answer. A reward of 0 would hide the caller's mistake."""
    for item in answer if isinstance(answer, (list, tuple)) else [answer]:
        is_plain = item is None or isinstance(item, (str, int, float, list, tuple, dict))
        if not is_plain and _content(item) is None:
            raise TypeError(f"an answer must be a text, messages or a response, not {type(item).__name__}")
    try:
        return sendable(json.loads(json.dumps(answer, default=_content, skipkeys=True)))
    except ValueError as error:
        raise TypeError(f"this answer cannot be read ({error}); pass its text") from None
    except RecursionError:  # a model can nest the arguments of a tool as deeply as it likes
        return None


def _content(value: Any) -> Any:
    """The fields or items of an object, if it has any."""
    if isinstance(value, bytes):
        return value.decode(errors="replace")
    if isinstance(value, Enum):
        return value.value
    if isinstance(value, Mapping):
        return dict(value)
    if callable(value):
        return None
    for method in ("model_dump", "tolist"):
        if hasattr(value, method):
            return getattr(value, method)()
    if dataclasses.is_dataclass(value):
        return {field.name: getattr(value, field.name) for field in dataclasses.fields(value)}
    return {name: field for name, field in getattr(value, "__dict__", {}).items() if not name.startswith("_")} or None
