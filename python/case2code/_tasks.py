"""The sequence of tasks, and the score of an answer."""

from __future__ import annotations

import json
import operator
import os
import tokenize
import warnings
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Any, SupportsIndex, cast, overload

from ._answers import sendable_answer
from ._server import Refused, post
from .episodes import HiddenFunction
from .inputs import _plain
from .rewards import COLUMNS, _reward

if TYPE_CHECKING:
    from datasets import Dataset

SPLITS = ("train", "validation", "held-out")
# A loop asks for so many tasks at once, at first and at most.
FIRST_BATCH, LARGEST_BATCH = 8, 256
# Parquet files have these columns as JSON, because their keys differ from row to row.
JSON_COLUMNS = ("switches", "meta", "provenance")


def tasks(
    functions: str | os.PathLike[str] | None = None,
    *,
    rules: int | tuple[int, int] | None = None,
    seed: int = 0,
    distractors: int | None = None,
    split: str = "train",
    size: str = "normal",
    hide_rules: bool = False,
) -> Tasks:
    """The sequence of tasks that ``case2code vary`` writes with the same options. A task is made when it is read.

    ``functions`` is a Python file with a function with switches, or a folder of such files. Without it, the functions
    are the built-in ones of the ``split``: ``"train"``, ``"validation"`` or ``"held-out"``. ``rules`` is the number of
    rules that are on, or the least and the most. A prompt lists at most ``distractors`` rules that are off.
    With ``size="small"``, functions and prompts have only a few lines, and ``hide_rules`` leaves out the list of rules.

    Raises ``ValueError`` if an option or a function has a fault.
    """
    if split not in SPLITS or (functions is not None and split != "train"):
        raise ValueError(f"split must be one of {', '.join(SPLITS)}, and is only for the built-in functions")
    if hide_rules and distractors is not None:
        raise ValueError("with hide_rules, a prompt lists no rules, so it has no distractors")
    options: dict[str, Any] = {"split": split, "seed": seed, "distractors": distractors}
    options.update(size=size, hide_rules=hide_rules)
    if rules is not None:
        bounds = (rules, rules) if isinstance(rules, SupportsIndex) else rules
        if not isinstance(bounds, (tuple, list)) or len(bounds) != 2:
            raise ValueError(f"rules must be a number or a pair such as (2, 4), not {rules!r}")
        options["rules"] = bounds
    source = _Source(options, None if functions is None else _read(Path(functions)))
    length = source.ask([])["length"]
    if not length:
        raise ValueError(f"no function has a variant with rules={rules}")
    return Tasks(source, range(length))


def score(row: Mapping[str, Any] | Task, answer: Any) -> float | None:
    """Returns 1.0 if the answer passes the tests of a sample, and 0.0 if not. It runs in a sandbox.

    ``row`` is any sample, such as a row of a ``Dataset``. The row of an episode is scored as one that ends at once.
    ``answer`` is what a model has written: a text, messages, or a client's response. Anything else raises ``TypeError``
    or ``ValueError``. The score is ``None`` if it is unknown, because no server has answered.
    """
    if isinstance(row, Task):
        row = row.row
    if not hasattr(row, "keys") or "examples" not in row or "function_name" not in row:
        raise TypeError("the first argument must be a sample, with the columns `function_name` and `examples`")
    columns = cast("dict[str, Any]", _plain(dict(row)))
    if columns.get("max_calls") is not None:
        return Episode(columns).score(answer)
    known = {name: columns[name] for name in COLUMNS if columns.get(name) is not None}
    return _reward({**known, "completion": sendable_answer(answer)})


@dataclass(frozen=True, repr=False)
class Task:
    """A prompt that asks for a function, with the tests that score an answer."""

    row: dict[str, Any]
    """The sample with all its columns, as a line of ``vary --format jsonl`` has them."""

    @property
    def prompt(self) -> str:
        """The question for the model."""
        return str(self.row["prompt"])

    @property
    def answer(self) -> str:
        """A right answer."""
        return str(self.row["completion"])

    def score(self, answer: Any) -> float | None:
        """See ``case2code.score``."""
        return score(self.row, answer)

    def episode(self) -> Episode:
        """Begins an episode, in which the rules are not listed and the model may call the function."""
        return Episode(post("/episode_row", json.dumps(self.row).encode()))

    def __repr__(self) -> str:
        return f"<Task {self.row['id']}>"


class Episode(HiddenFunction):
    """One episode, with its ``prompt``, a right ``answer``, its ``row``, and the tools ``call`` and ``check``."""

    def __init__(self, row: dict[str, Any]) -> None:
        super().__init__()
        self.reset(**row)
        self.row = row
        self.answer = f"```python\n{row['code'].rstrip()}\n```"
        self.prompt: str = row["prompt"] if isinstance(row["prompt"], str) else row["prompt"][-1]["content"]

    def score(self, answer: Any) -> float | None:
        """Ends the episode. Only the first answer counts."""
        return self._reward(answer)


class Tasks(Sequence[Task]):
    """What ``case2code.tasks`` returns. A slice is such a sequence too."""

    def __init__(self, source: _Source, indices: range) -> None:
        self._source, self._indices = source, indices

    def __len__(self) -> int:
        return len(self._indices)

    @overload
    def __getitem__(self, index: int) -> Task: ...
    @overload
    def __getitem__(self, index: slice) -> Tasks: ...
    def __getitem__(self, index: int | slice) -> Task | Tasks:
        if isinstance(index, slice):
            return Tasks(self._source, self._indices[index])
        if not -len(self) <= operator.index(index) < len(self):
            raise IndexError(f"there is no task {index}, only {len(self)} tasks")
        response = self._source.ask([self._indices[index]])
        if response.get("problems"):
            raise ValueError(response["problems"][0])
        return Task(response["tasks"][0])

    def __iter__(self) -> Iterator[Task]:
        rest, size = self._indices, FIRST_BATCH
        while rest:
            response = self._source.ask(list(rest[:size]))
            for problem in response.get("problems", []):
                warnings.warn(f"{problem}; it is left out", stacklevel=2)
            yield from (Task(row) for row in response["tasks"] if row is not None)
            rest, size = rest[size:], min(2 * size, LARGEST_BATCH)

    def to_dataset(self, chat: bool = False) -> Dataset:
        """Makes all tasks, so take a slice first. The columns are those of ``case2code.load``. This needs ``datasets``.

        With ``chat``, ``prompt`` and ``completion`` are lists of messages.
        """
        import pyarrow
        from datasets import Dataset

        rows = []
        for task in self:
            row = {**task.row, **{name: json.dumps(task.row[name]) for name in JSON_COLUMNS}}
            if chat:
                row["prompt"] = [{"role": "user", "content": task.prompt.rstrip()}]
                row["completion"] = [{"role": "assistant", "content": task.answer}]
            rows.append(row)
        columns = self._source.ask([]).get("chat_columns" if chat else "columns")
        schema = pyarrow.schema(_arrow_type(columns)) if columns else None
        return Dataset(pyarrow.Table.from_pylist(rows, schema))

    def __repr__(self) -> str:
        return f"<{len(self)} tasks>"


class _Source:
    """Asks the server for the tasks of one sequence."""

    def __init__(self, options: dict[str, Any], files: list[dict[str, str]] | None) -> None:
        self.options, self.files = options, files
        # The server's name for the files.
        self.name: str | None = None

    def ask(self, indices: list[int]) -> Any:
        functions = {"name": self.name} if self.name else {"files": self.files}
        # The options may be integers of numpy.
        request = json.dumps({**self.options, **functions, "indices": indices}, default=operator.index)
        try:
            response = post("/sequence", request.encode())
        except Refused as refusal:
            raise ValueError(refusal.reason) from None
        self.name = response.get("name")
        return self.ask(indices) if response.get("needs_files") else response


def _arrow_type(declared: str | list[dict[str, Any]]) -> Any:
    """Reads the name of a type, or the fields of a struct."""
    import pyarrow

    if isinstance(declared, str):
        return pyarrow.type_for_alias(declared)
    fields = {}
    for field in declared:
        is_list = "list" in field
        fields[field["name"]] = pyarrow.list_(_arrow_type(field["list"])) if is_list else _arrow_type(field["dtype"])
    return pyarrow.struct(fields)


def _read(path: Path) -> list[dict[str, str]]:
    if not path.exists():
        raise FileNotFoundError(f"there is no file or folder {path}")
    paths = sorted(it for it in path.glob("*.py") if it.name[0] not in "_.") if path.is_dir() else [path]
    if not paths or paths[0].suffix != ".py":
        raise ValueError(f"{path} is no Python file, and no folder of such files; `case2code.vary` takes datasets")
    files = []
    for each in paths:
        with tokenize.open(each) as file:
            files.append({"path": str(each), "text": file.read()})
    return files
