"""Runs a generator, and writes the arguments that it returns as source.

Its process has the usual modules loaded, so the imports in the functions here cost nothing.
"""

from __future__ import annotations

from marshal import dumps as dump_value
from sys import modules

from .errors import fail, send_error
from .frames import NO_TEXT, field, flag, number, send, send_limit
from .guard import restore_names
from .job import Job
from .program import execute, new_module
from .protocol import CALL, DEFINED, EXAMPLE_COUNT, MAX_REPR_BYTES, RESULT, RETURNED
from .values import rebuilding_source

TYPE_CHECKING = False
if TYPE_CHECKING:
    from re import Match
    from typing import Any

CONSTRUCTOR = r"""'(?:\\.|[^'\\])*'|"(?:\\.|[^"\\])*"|([A-Za-z_]\w*(?:\.\w+)?)(?=[(.])"""
OF_PACKAGE = r"""'(?:\\.|[^'\\])*'|"(?:\\.|[^"\\])*"|\b(np|pd|datetime)\.(\w+)"""
PACKAGES = {"np": "numpy", "pd": "pandas"}
NOT_PLAIN = ("inf", "nan", "...", "array(", "set(", "np.", "<")


def name_of(cls: type, program: dict[str, Any]) -> str:
    """How the program can name a class."""
    for name, value in program.items():
        if value is cls:
            return name
        if isinstance(value, type(modules["sys"])) and getattr(value, cls.__name__, None) is cls:
            return f"{name}.{cls.__name__}"
    if cls.__module__ == "builtins":
        return cls.__name__
    raise TypeError(f"neither the program nor a call uses the class {cls.__name__}")


def source_of(value: Any, program: dict[str, Any]) -> str:
    cls = type(value)
    if cls is dict:
        pairs = [f"{source_of(key, program)}: {source_of(item, program)}" for key, item in value.items()]
        return "{" + ", ".join(pairs) + "}"
    if cls is float and repr(value) in ("nan", "inf", "-inf"):
        return f"float('{value}')"
    if cls is frozenset:
        return f"frozenset({source_of(set(value), program)})"
    if cls is list or cls is tuple or cls is set and value:
        items = [source_of(item, program) for item in value]
        if cls is tuple:
            return "(" + ", ".join(items) + ("," if len(items) == 1 else "") + ")"
        return "[" + ", ".join(items) + "]" if cls is list else "{" + ", ".join(sorted(items)) + "}"
    return repr(value) if cls.__module__ == "builtins" else source_of_object(value, program)


def source_of_array(value: Any, program: dict[str, Any]) -> str:
    """A value of numpy or pandas, with the names under which the program has imported these."""
    import re

    def rename(match: Match[str]) -> str:
        if not match[1]:
            return match[0]
        package = modules[PACKAGES.get(match[1], match[1])]
        for name, imported in program.items():
            if imported is package:
                return f"{name}.{match[2]}"
            if imported is getattr(package, match[2]):
                return name
        if match[2] in ("nan", "inf"):
            return f"float('{match[2]}')"
        raise TypeError(f"the program does not import {package.__name__}, so no call can use {match[0]}")

    if type(value).__name__ in ("float64", "int64", "bool", "bool_", "str_"):
        return source_of(value.item(), program)
    return re.sub(OF_PACKAGE, rename, rebuilding_source(value))


def source_of_object(value: Any, program: dict[str, Any]) -> str:
    import dataclasses
    import enum
    import re
    import types

    cls = type(value)
    if cls.__module__.partition(".")[0] in PACKAGES.values():
        return source_of_array(value, program)
    if cls is modules["collections"].defaultdict:
        factory = getattr(value.default_factory, "__name__", None)
        if factory == "<lambda>":
            factory = f"lambda: {source_of(value.default_factory(), program)}"
        return f"{name_of(cls, program)}({factory}, {source_of(dict(value), program)})"
    if isinstance(value, enum.Enum):
        return f"{name_of(cls, program)}.{value.name}"
    if dataclasses.is_dataclass(cls):
        fields = {it.name: getattr(value, it.name) for it in dataclasses.fields(cls) if it.init}
    elif isinstance(value, tuple) and hasattr(value, "_asdict"):
        fields = value._asdict()
    elif cls.__module__ == "program" or cls is types.SimpleNamespace:
        fields = vars(value)
    else:

        def rename(match: Match[str]) -> str:
            found = getattr(modules[cls.__module__], (match[1] or "").rpartition(".")[2], None)
            return name_of(found, program) if isinstance(found, type) else match[0]

        return re.sub(CONSTRUCTOR, rename, repr(value))
    arguments = [f"{name}={source_of(item, program)}" for name, item in fields.items()]
    return name_of(cls, program) + "(" + ", ".join(arguments) + ")"


def plain_source(value: Any) -> str | None:
    """The repr() if it is sure to be the source. `marshal` takes only builtin types, and marks a set with `<`."""
    try:
        has_set = b"<" in dump_value(value, 2)
    except ValueError:
        return None
    text = repr(value)
    return None if has_set or any(map(text.__contains__, NOT_PLAIN)) else text


def checked_source(name: str, value: Any, program: dict[str, Any]) -> str:
    source = source_of(value, program)
    try:
        is_rebuilt = source_of(eval(source, program), program) == source
    except Exception:
        is_rebuilt = False
    if not is_rebuilt:
        raise TypeError(f"`{name}` is {source[:100]}, but a generator can pass only data, no function or iterator")
    return source


def fields_of(arguments: Any, program: dict[str, Any]) -> bytes:
    if type(arguments) is not dict or not {*map(type, arguments)} <= {str}:
        raise TypeError("`generate` must return a dict of keyword arguments")
    fields: list[bytes] = []
    for name, value in arguments.items():
        source = repr(value) if type(value) in (int, str) else plain_source(value)
        fields += field(name), flag(True), field(source or checked_source(name, value, program))
    return b"".join(fields)


def draw(job: Job) -> None:
    """Sends one call for each seed. It has the arguments, and an empty result."""
    from random import Random

    restore, seeds = restore_names, job.seeds
    try:
        program = new_module("program")
        execute("<program>", job.program, program)
        generator = dict(program)
        execute("<generator>", job.generator, generator)
        for name, value in program.items():
            if generator.get(name) is not value and not name.startswith("__"):
                raise NameError(f"the generator gives `{name}` of the program another meaning")
    except BaseException as error:
        fail(error)
    send(DEFINED)
    send(EXAMPLE_COUNT, number(len(seeds)))
    for index, seed in enumerate(seeds):
        try:
            try:
                arguments = generator["generate"](Random(seed))
            finally:
                restore()
            fields = fields_of(arguments, program)
        except BaseException as error:
            send(CALL, number(index), NO_TEXT)
            send_error(error)
            continue
        if len(fields) > MAX_REPR_BYTES:
            send(CALL, number(index), NO_TEXT)
            send_limit(b"output")
        else:
            send(CALL, number(index), NO_TEXT, fields)
            send(RESULT, RETURNED, flag(True), NO_TEXT, NO_TEXT)
