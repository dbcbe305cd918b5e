"""Prints the public interface except metrics, one line for each part: list.py PROGRAMS_DIR SOURCE_DIR.

Flags, their values, settings keys and columns come from running the programs. Routes, Python functions and the
variables that belong to no flag come from the source.
"""

import ast
import json
import os
import re
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

PROGRAMS, SOURCE = (Path(argument).resolve() for argument in sys.argv[1:])


def output(program: str, *arguments: str) -> str:
    command = [str(PROGRAMS / program), *arguments]
    environment = {"PATH": os.environ["PATH"]}
    done = subprocess.run(command, input="", capture_output=True, text=True, env=environment, check=False)
    return done.stdout + done.stderr


def command_line(command: str) -> Iterator[str]:
    text = output(*command.split(), "--help")
    for position, name in enumerate(re.findall(r"^  [<\[]([A-Z_]+)[>\]]", text, re.MULTILINE), 1):
        yield f"argument {command} {position} {name}"
    yield from (f"variable {name}" for name in re.findall(r"\[env:\s+(\w+)", text))
    shown = re.findall(r"^  (?:-\w,|   ) (--[\w-]+)", text, re.MULTILINE)
    for flag in shown:
        answer = output(*command.split(), f"{flag}=?", "--help")
        yield f"flag {command} {flag}"
        values = re.search(r"(?:possible values:|: choose) ([^\]\n]+)", answer)
        if answer.startswith("error") and values:
            yield from (f"flag {command} {flag}={value}" for value in re.split(", | or ", values[1]))


def settings(flags: set[str], scratch: Path) -> Iterator[str]:
    file = scratch / "settings.toml"
    for key in (flag.replace("-", "_") for flag in flags):
        file.write_text(f"{key} = []\n")
        if "unknown setting" not in output("case2code", "report", str(scratch), "--config", str(file)):
            yield f"setting {key}"
            yield f"variable CASE2CODE_{key.upper()}"


def columns(scratch: Path) -> Iterator[str]:
    out = scratch / "out"
    rejected = scratch / "rejected.py"
    rejected.write_text("def f():\n    pass\n")
    inputs = [str(SOURCE / "examples/roman.py"), str(rejected)]
    sandbox = os.environ.get("TEST_SANDBOX", "namespace")
    flags = ["--writer=builtin", f"--sandbox={sandbox}", "--format=jsonl", f"--out={out}"]
    log = output("case2code", "run", *inputs, *flags)
    for kind, folder in [("sample", "data"), ("rejection", "rejected")]:
        rows = [json.loads(row) for part in out.glob(f"{folder}/*.jsonl") for row in part.read_bytes().splitlines()]
        if not rows:
            sys.exit(f"the run wrote no {kind}: {log}")
        yield from (f"column {kind} {name}" for row in rows for name in row)


def in_source() -> Iterator[str]:
    for path in [*SOURCE.glob("*/src/**/*.rs"), *SOURCE.glob("crates/*/src/**/*.rs")]:
        if path.is_relative_to(SOURCE / "crates/testing"):
            continue
        text = path.read_text().split("#[cfg(test)]\nmod tests")[0]
        for route, method in re.findall(r'\.route\(\s*"([^"]+)",\s*(\w+)', text):
            yield f"route {method.upper()} {route}"
        yield from (f"variable {name}" for name in re.findall(r'\bvar(?:_os)?\("(\w+)"', text))
        yield from (f"variable {name}" for name in re.findall(r'"(\w+_API_KEY)"[,;]$', text, re.MULTILINE))
    for file in ["compose.yaml", "init"]:
        for path in SOURCE.glob(f"deploy/{file}"):
            for name in re.findall(r"(?:\$\{|\$\(saved )([A-Z_][A-Z0-9_]*)", path.read_text()):
                yield f"deploy/.env {name}"
    for path in SOURCE.glob("python/case2code/*.py"):
        module, text = f"case2code.{path.stem}".removesuffix(".__init__"), path.read_text()
        yield from (f"variable {name}" for name in re.findall(r'"(CASE2CODE_\w+)"', text))
        exported = re.search(r"__all__ = \[[^\]]*", path.with_name("__init__.py").read_text())
        for node in ast.parse(text).body:
            if isinstance(node, ast.FunctionDef) and not node.name.startswith("_"):
                if "._" in module and not (exported and f'"{node.name}"' in exported[0]):
                    continue
                function, arguments = f"python {module.partition('._')[0]}.{node.name}", node.args
                yield function
                yield from (f"{function} {at} {it.arg}" for at, it in enumerate(arguments.args, 1))
                yield from (f"{function} {it.arg}=" for it in arguments.kwonlyargs)
                variadic = [("*", arguments.vararg), ("**", arguments.kwarg)]
                yield from (f"{function} {mark}" for mark, it in variadic if it)


def main() -> None:
    names = re.findall(r"^  ([a-z][\w-]+)  ", output("case2code", "--help"), re.MULTILINE)
    commands = [f"case2code {name}" for name in names if name != "help"] + ["worker-llm", "worker-exec"]
    lines = {line for command in commands for line in command_line(command)}
    with tempfile.TemporaryDirectory() as scratch:
        # These two flags are not read from a settings file.
        flags = set(re.findall(r" --([\w-]+)", "\n".join(lines))) - {"out", "dry-run"}
        lines.update(in_source(), settings(flags, Path(scratch)), columns(Path(scratch)))
    print("\n".join(sorted(lines)))


if __name__ == "__main__":
    main()
