"""Runs the program ``case2code``, and loads the samples that it writes."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
import sysconfig
from pathlib import Path
from typing import TYPE_CHECKING, NoReturn, Sequence, Union

if TYPE_CHECKING:
    from datasets import Dataset

__all__ = ["load", "program", "run", "solve"]

Option = Union[str, int, float, bool, "os.PathLike[str]", None]


def program() -> str:
    """The path of the program ``case2code``."""
    own = Path(sysconfig.get_path("scripts"), "case2code")
    # With `pip install --user` or `--target`, the program is elsewhere.
    path = own if own.exists() else shutil.which("case2code")
    if path is None:
        raise FileNotFoundError(f"there is no program case2code in {own.parent} or on the PATH")
    return str(path)


def run(
    *inputs: Union[str, "os.PathLike[str]"],
    out: Union[str, "os.PathLike[str]"],
    **options: Union[Option, Sequence[Option]],
) -> Path:
    """Makes samples from raw code, as ``case2code run`` does, and returns the output folder.

    Each option has the name of a flag, with underscores: ``run("corpus", out="OUT", writer="builtin", max_functions=500)``.
    ``True`` sets a flag without a value. A list gives the flag several times. The same call continues a run that was
    stopped.

    Raises ``subprocess.CalledProcessError`` if the run fails. The program has printed the reason then.
    """
    return _start(["run", *map(os.fspath, inputs)], out, options)


def solve(
    dataset: Union[str, "os.PathLike[str]"],
    *,
    out: Union[str, "os.PathLike[str]"],
    **options: Union[Option, Sequence[Option]],
) -> Path:
    """Lets a model answer the samples of a run, as ``case2code solve`` does, and returns the output folder.

    Options and errors are as in ``run``: ``solve("OUT", out="SOLVED", llm_url=url, attempts=8, pass_rate=(0.1, 0.9))``.
    """
    rates = options.get("pass_rate")
    if isinstance(rates, (list, tuple)):
        options["pass_rate"] = "..".join(map(str, rates))
    return _start(["solve", os.fspath(dataset)], out, options)


def _start(
    arguments: list[str], out: Union[str, "os.PathLike[str]"], options: dict[str, Union[Option, Sequence[Option]]]
) -> Path:
    command = [program(), *arguments, "--out", os.fspath(out)]
    for name, value in options.items():
        flag = "--" + name.replace("_", "-")
        for each in value if isinstance(value, (list, tuple)) else [value]:
            if name == "stability":  # the only one with the values true and false
                command.append(f"{flag}={str(each).lower()}")
            elif each is True:
                command.append(flag)
            elif each is not None and each is not False:
                command.append(f"{flag}={each}")
    subprocess.run(command, check=True)
    return Path(out)


def load(out: Union[str, "os.PathLike[str]"], split: str = "train", table: str = "samples") -> Dataset:
    """Loads the samples of an output folder. This needs the package ``datasets``.

    ``split`` can be ``"validation"`` if the run had the option ``validation``. In the output of ``solve``, ``table``
    can be ``"sft"``, ``"dpo"`` or ``"answers"``.
    """
    from datasets import load_dataset

    if table != "samples":
        return load_dataset(os.path.abspath(out), table, split=split)
    if not Path(out, "data").is_dir():
        raise FileNotFoundError(f"{os.fspath(out)} is no output folder with samples")
    # Without `data_files`, the cache of `datasets` returns the samples of any earlier folder with the same name.
    patterns = {"train": "data/part-*", "validation": "validation/part-*"}
    files = {name: pattern for name, pattern in patterns.items() if any(Path(out).glob(pattern))}
    return load_dataset(os.path.abspath(out), data_files=files, split=split)


def start_worker(name: str) -> NoReturn:
    """Replaces this process by ``worker-llm`` or ``worker-exec``."""
    # The program is a worker if it is started under the name of one.
    os.execv(program(), [name, *sys.argv[1:]])
