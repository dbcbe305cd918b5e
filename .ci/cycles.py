"""Finds import cycles among the modules of each Rust crate. `.ci/lint.py` runs it.

Each file is a module. It may use its parent, because the methods of one type can fill several files.
Tests do not count.
"""

import graphlib
import re
from collections.abc import Iterator
from pathlib import Path

Module = tuple[str, ...]
USE = re.compile(r"^\s*(?:pub(?:\(\w+\))? )?use ([^;]+);", re.MULTILINE)


def code_of(file: Path) -> str:
    """The text without comments and without the tests at its end."""
    return re.sub(r"//.*", "", file.read_text().split("#[cfg(test)]\nmod tests {")[0])


def expand(tree: str) -> Iterator[Module]:
    """The paths in the argument of a `use`, such as `a::{b, c::{d, e}}`."""
    stack: list[Module] = [()]
    path: Module = ()
    for token in re.findall(r"\w+|[{},*]", re.sub(r"\bas \w+", "", tree)) + [","]:
        if token == "{":
            stack.append(stack[-1] + path)
            path = ()
        elif token in ",}":
            if path:
                yield stack[-1] + path
            path = ()
            if token == "}":
                stack.pop()
        else:
            path += (token,)


def absolute(path: Module, module: Module) -> Module:
    """The path from the root of the crate, as `module` means it."""
    if path[0] == "crate":
        return path[1:]
    while path and path[0] == "super":
        path, module = path[1:], module[:-1]
    return module + tuple(name for name in path if name != "self")


def imports(source: Path) -> dict[Module, set[Module]]:
    """The modules that each module of a crate uses."""
    code = {}
    for file in source.rglob("*.rs"):
        parts = file.relative_to(source).with_suffix("").parts
        if parts[-1] not in ("main", "tests"):
            code[parts[:-1] if parts[-1] in ("lib", "mod") else parts] = code_of(file)

    paths: dict[Module, list[Module]] = {}
    for module, text in code.items():
        used = [path for tree in re.findall(USE, text) for path in expand(tree)]
        used += [tuple(path.split("::")) for path in re.findall(r"\b(?:crate|super)(?:::\w+)+", text)]
        is_own = [path[0] in ("crate", "super", "self") or (*module, path[0]) in code for path in used]
        paths[module] = [absolute(path, module) for path, own in zip(used, is_own) if own]

    def homes(path: Module) -> set[Module]:
        """The module that defines an item, and those that pass it on."""
        length = max(length for length in range(len(path) + 1) if path[:length] in code or length == 0)
        module, name = path[:length], path[length : length + 1]
        alike = [other for other in paths.get(module, []) if name and other[-1:] == name]
        passed_on = [other for other in alike if other != path[: length + 1]]
        return {module} | (homes(passed_on[0]) if passed_on else set())

    return {module: {home for path in own for home in homes(path)} for module, own in paths.items()}


def cycle_in(source: Path) -> list[str]:
    """The modules of one cycle, or nothing."""
    graph = {
        module: {other for other in used if other != module[: len(other)]} for module, used in imports(source).items()
    }
    try:
        graphlib.TopologicalSorter(graph).prepare()
    except graphlib.CycleError as error:
        return ["::".join(module) for module in reversed(error.args[1])]
    return []


def report() -> bool:
    """Prints a cycle of each crate that has one. Returns whether none has."""
    sources = sorted([*Path().glob("*/src"), *Path().glob("crates/*/src"), *Path().glob("crates/*/*/src")])
    cycles = {source: cycle for source in sources if (cycle := cycle_in(source))}
    for source, cycle in cycles.items():
        print(f"{source} has an import cycle: {' -> '.join(cycle)}")
    return not cycles
