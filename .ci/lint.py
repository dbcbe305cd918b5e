"""Lints what is outside the cargo workspace: Python files, and the Rust of sandbox-init. `make lint` runs it.

usage: target/lint/bin/python .ci/lint.py [ruff] [mypy] [rustfmt] [clippy] [imports]     (default: all)
"""

import json
import os
import re
import subprocess
import sys
from pathlib import Path

import cycles

SANDBOX_INIT = Path("crates/sandbox/sandbox-init")
# These programs are input for the product. Many are wrong on purpose.
TEST_INPUT = re.compile(
    r"^examples/|^starter/(small/)?(train|validation|held-out)/"
    r"|(^|/)tests/(cases|attacks|leaks|builtin|completions|answers|review)/|^crates/testing/src/script/"
)


def checked_files() -> list[Path]:
    """Returns the files that are neither ignored, exempt nor test input."""
    exempt = set(Path(".ci/exempt.txt").read_text().splitlines())
    listed = subprocess.check_output(["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"], text=True)
    names = sorted(set(listed.split("\0")) - exempt)
    return [Path(name) for name in names if os.path.isfile(name) and not TEST_INPUT.search(name)]


def is_python(path: Path) -> bool:
    return path.suffix in (".py", ".pyi") or (not path.suffix and bool(re.match(rb"#!.*python", path.read_bytes())))


def ruff(files: list[Path]) -> bool:
    return subprocess.call([sys.executable, "-m", "ruff", "check", *filter(is_python, files)]) == 0


def mypy(files: list[Path]) -> bool:
    source = [path for path in files if is_python(path) and "tests" not in path.parts]
    return subprocess.call([sys.executable, "-m", "mypy", *source]) == 0


def rustfmt(files: list[Path]) -> bool:
    passed = True
    for path in files:
        if path.suffix == ".rs" and SANDBOX_INIT in path.parents:
            # With a path as its argument, rustfmt would also check the file's modules, which may be exempt.
            source = path.read_bytes()
            if subprocess.check_output(["rustfmt", "--edition", "2024"], input=source) != source:
                print(f"{path} is not formatted")
                passed = False
    return passed


def clippy(files: list[Path]) -> bool:
    """Clippy checks a whole crate, so its warnings are filtered by file."""
    command = ["cargo", "clippy", "--locked", "--all-targets", f"--manifest-path={SANDBOX_INIT}/Cargo.toml"]
    command += ["--target-dir=target/lint/sandbox-init", "--message-format=json", "--", "--cap-lints=warn"]
    done = subprocess.run(command, stdout=subprocess.PIPE, text=True)
    problems = set()
    for event in map(json.loads, done.stdout.splitlines()):
        if message := event.get("message"):
            paths = {SANDBOX_INIT / span["file_name"] for span in message["spans"] if span["is_primary"]}
            if message["level"] == "error" or paths.intersection(files):
                problems.add(message["rendered"])
    sys.stdout.writelines(sorted(problems))
    return done.returncode == 0 and not problems


def imports(_: list[Path]) -> bool:
    return cycles.report()


def main() -> None:
    os.chdir(Path(__file__).resolve().parent.parent)
    checks = {check.__name__: check for check in (ruff, mypy, rustfmt, clippy, imports)}
    if set(sys.argv[1:]) - set(checks):
        sys.exit(__doc__)
    files = checked_files()
    if failed := [name for name in sys.argv[1:] or checks if not checks[name](files)]:
        sys.exit(f"lint: failed: {', '.join(failed)}")


if __name__ == "__main__":
    main()
