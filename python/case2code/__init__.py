"""Gives tasks and scores answers. Also runs the program ``case2code``, and loads the samples that it writes."""

from __future__ import annotations

import contextlib
import os
import sys
from pathlib import Path
from typing import TYPE_CHECKING, Iterable, Mapping, NoReturn, Sequence, Union

from ._command import CommandError
from ._command import call as _call
from ._program import program
from ._steps import assemble, collect, copy_prompts, evaluate, make_test
from ._tasks import Episode, Task, Tasks, score, tasks
from .inputs import Code, Row, Samples, as_arguments, code_of, samples_of

if TYPE_CHECKING:
    from datasets import Dataset

__all__ = [
    "CommandError", "Episode", "Task", "Tasks", "assemble", "collect", "copy_prompts", "evaluate", "load", "make_episodes",
    "make_test", "program", "run", "score", "select", "solve", "tasks", "vary",
]  # fmt: skip

Option = Union[str, int, float, bool, "os.PathLike[str]", Mapping[str, object], None]


def run(
    *inputs: Code,
    out: Union[str, "os.PathLike[str]"],
    **options: Union[Option, Sequence[Option]],
) -> Path:
    """Makes samples from raw code, as ``case2code run`` does, and returns the output folder.

    An input is a path, a pattern or a URL; a function; a source text; a row such as ``{"id": …, "content": …}``; a record
    of ``collect``; or an iterable of these, such as a ``DataFrame`` or a ``Dataset``. A function brings along the imports, constants and
    helpers that it uses.

    Each option has the name of a flag, with underscores: ``run("corpus", out="OUT", writer="builtin", max_functions=500)``.
    Values are as in a settings file: ``review=False``, ``shown=(4, 6)``, ``extra_body={"top_k": 20}``.
    The same call continues a run that was
    stopped. With ``derive=True``, a model derives harder functions from the input, which may also be a dataset of samples.
    With ``variants=20`` too, each of them gives 20 variants.

    Raises ``CommandError``, a ``subprocess.CalledProcessError`` with the ``reason``, if the run fails.
    """
    columns = {name: str(options[name]) for name in ("content_column", "id_column") if options.get(name)}
    return _start("run", code_of(inputs, **columns), out, options)


def select(
    *inputs: Samples,
    out: Union[str, "os.PathLike[str]"],
    **options: Union[Option, Sequence[Option]],
) -> Path:
    """Makes a dataset from some of the samples of others, as ``case2code select`` does, and returns the output folder.

    An input is a path, a ``DataFrame``, a ``Dataset`` or a list of samples. Options and errors are as in ``run``:
    ``select("OUT", "OUT2", out="BOTH", max_per_behaviour=1)``. ``chat=False`` turns lists of messages into texts.
    """
    return _start("select", samples_of(inputs), out, options)


def vary(
    *inputs: Samples,
    n: int,
    out: Union[str, "os.PathLike[str]"],
    **options: Union[Option, Sequence[Option]],
) -> Path:
    """Makes ``n`` variants of functions with switches, as ``case2code vary`` does, and returns the output folder.

    It needs no model. Without an input, it takes the starter set: ``vary(n=1000, rules=(2, 4), out="OUT")``.
    An input may also be a Python file with such a function, or a folder of them. The rest is as in ``select``.
    """
    return _start("vary", samples_of(inputs) if inputs else None, out, {"n": n, **options})


def solve(
    dataset: Samples,
    *,
    out: Union[str, "os.PathLike[str]"],
    **options: Union[Option, Sequence[Option]],
) -> Path:
    """Lets a model answer the samples of a run, as ``case2code solve`` does, and returns the output folder.

    ``dataset`` is a path, a ``DataFrame``, a ``Dataset`` or a list of samples.

    Options and errors are as in ``run``: ``solve("OUT", out="SOLVED", llm_url=url, attempts=8, pass_rate=(0.1, 0.9))``.
    """
    return _start("solve", samples_of([dataset]), out, options)


def make_episodes(
    dataset: Union[str, "os.PathLike[str]"],
    *,
    out: Union[str, "os.PathLike[str]"],
    **options: Union[str, int],
) -> Path:
    """Writes the rows for ``case2code.episodes``, as ``case2code make-episodes`` does, and returns their file.

    ``dataset`` is a path. Options and errors are as in ``run``: ``make_episodes("OUT", out="episodes.jsonl", calls=10)``.
    """
    _call(["make-episodes", os.fspath(out)], {"from": dataset, **options})
    return Path(out)


def _start(
    command: str,
    inputs: Union[Iterable[Union[str, Row]], None],
    out: Union[str, "os.PathLike[str]"],
    options: dict[str, Union[Option, Sequence[Option]]],
) -> Path:
    with contextlib.nullcontext(([], None)) if inputs is None else as_arguments(inputs) as (arguments, table):
        _call([command, *arguments], {"out": out, **options}, table)
    return Path(out)


def load(out: Union[str, "os.PathLike[str]"], split: Union[str, None] = None, table: str = "samples") -> Dataset:
    """Loads the samples of an output folder. This needs the package ``datasets``.

    ``split`` can be ``"validation"`` if the run had the option ``validation``. The default is ``"train"``, or
    ``"validation"`` if there is no other. In the output of ``solve``, ``table`` can be ``"sft"``, ``"dpo"``, ``"transcripts"`` or ``"answers"``.
    """
    if table in ("sft", "dpo", "transcripts") and not any(Path(out, table).glob("*/part-*")):
        raise FileNotFoundError(f"{os.fspath(out)} has no rows in {table}/; solve writes them only for right answers")
    from datasets import load_dataset

    if table != "samples":
        loaded = load_dataset(os.path.abspath(out), table, split=split)
        return loaded if split else loaded["train" if "train" in loaded else "validation"]
    # Without `data_files`, the cache of `datasets` returns the samples of any earlier folder with the same name.
    patterns = {"train": "data/part-*", "validation": "validation/part-*"}
    files = {name: pattern for name, pattern in patterns.items() if any(Path(out).glob(pattern))}
    if not files:
        raise FileNotFoundError(f"{os.fspath(out)} is no output folder with samples")
    return load_dataset(os.path.abspath(out), data_files=files, split=split or next(iter(files)))


def start_worker(name: str) -> NoReturn:
    """Replaces this process by ``worker-llm`` or ``worker-exec``."""
    # The program is a worker if it is started under the name of one.
    os.execv(program(), [name, *sys.argv[1:]])
