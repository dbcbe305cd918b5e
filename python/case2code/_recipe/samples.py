"""Reads a dataset, holds out a part of it, and chooses the samples to train on."""

from __future__ import annotations

import atexit
import hashlib
import heapq
import json
import re
import tempfile
from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from itertools import cycle, islice, zip_longest
from pathlib import Path

from . import control
from .scorer import Failure, call, write_rows
from .stored import Row

# The shares of the samples that are held out, if the sizes of the repositories allow it.
MIN_HELD_OUT, MAX_HELD_OUT = 0.1, 0.35
# The most samples of a dataset that are kept in memory.
MAX_POOL = 500_000
CONTROLS_AT_ONCE = 10_000
# What twins are recognised by.
TWIN_COLUMNS = ("function_name", "code", "behaviour", "family")
# These plain names say nothing: a missing one, and those of `--names mask`.
MASKED_NAMES = {"", "func", "target", "mystery", "unnamedfunction"}
CODE_BLOCK = re.compile(r"^(`{3,})python\n(.*)\n\1$", re.MULTILINE | re.DOTALL)


def digest(*values: object) -> str:
    return hashlib.sha256(json.dumps(values).encode()).hexdigest()[:16]


def fingerprint(data: Path) -> str:
    """It changes with the samples, but not with their place."""
    if not data.exists():
        raise Failure(f"{data} does not exist")
    files = [data] if data.is_file() else sorted([*data.glob("part-*"), *data.glob("data/part-*")])
    if not files:
        raise Failure(f"{data} has no samples; --data takes an output folder of `case2code run`, or a table")
    hashed = hashlib.sha256()
    for file in files:
        with file.open("rb") as opened:
            while block := opened.read(1 << 20):
                hashed.update(block)
    return hashed.hexdigest()[:8]


def wording_of(data: Path) -> Path | None:
    """The file of ``--wording`` that a run has recorded, if it is still there. A selection has recorded its text."""
    try:
        identity = json.loads((data / "run.json").read_text())["identity"]
        if identity.get("wording_text"):
            with tempfile.NamedTemporaryFile(suffix=".toml", delete=False) as copy:
                copy.write(identity["wording_text"].encode())
            atexit.register(Path(copy.name).unlink, missing_ok=True)
            return Path(copy.name)
        file = Path(identity["wording_file"].replace("$HOME", str(Path.home()), 1))
    except (OSError, ValueError, KeyError, TypeError, AttributeError):
        return None
    return file if file.is_file() else None


@dataclass
class Selection:
    """An output folder of ``case2code select``. Its training samples can be read several times."""

    folder: Path

    def __iter__(self) -> Iterator[Row]:
        for file in sorted(self.folder.glob("data/part-*")):
            with file.open(encoding="utf-8") as lines:
                yield from map(json.loads, lines)


@contextmanager
def opened(data: Path, work: Path, *flags: str) -> Iterator[Selection]:
    """``case2code select`` brings every format into one form."""
    with tempfile.TemporaryDirectory(dir=work) as folder:
        call("select", str(data), "--format=jsonl", "--chat=false", f"--out={folder}/samples", *flags)
        yield Selection(Path(folder, "samples"))


def meta(row: Row) -> Row:
    return row["meta"] if isinstance(row.get("meta"), dict) else {}


def repository(row: Row) -> str | None:
    return meta(row).get("repo_name") or meta(row).get("max_stars_repo_name")


def function(row: Row) -> str:
    """Variants of one function count as that function."""
    return str(row.get("family") or row["id"])


def group(row: Row, unit: str) -> str:
    """The samples of a group are held out together."""
    if unit == "repositories" and (name := repository(row)):
        return name
    return str(meta(row).get("path") or meta(row).get("max_stars_repo_path") or function(row))


def plain_name(row: Row) -> str:
    return str(row.get("function_name") or "").lower().replace("_", "")


def code_of(completion: str) -> str:
    block = CODE_BLOCK.search(completion)
    return (block[2] if block else completion).strip()


@dataclass
class Limits:
    """The longest prompt and the longest answer, in tokens. ``wording`` is the file of ``--wording``."""

    count: Callable[[str], int]
    prompt: int
    answer: int
    wording: Path | None = None

    def short(self, rows: Iterable[Row], left_out: Counter[str]) -> Iterator[Row]:
        """The samples within the limits, with their ``tokens``. The others are counted by their reason."""
        for row in rows:
            prompt, answer = self.count(row["prompt"]), self.count(row["completion"])
            if row["task"] != "induction":
                left_out["another task than induction"] += 1
            elif prompt > self.prompt:
                left_out["prompt longer than --max-prompt"] += 1
            elif answer > self.answer:
                left_out["answer longer than --max-tokens"] += 1
            else:
                yield {**row, "tokens": prompt + answer}

    def usable(self, rows: Iterable[Row], left_out: Counter[str]) -> Iterator[Row]:
        """The same, with a ``control_prompt``."""
        short = self.short(rows, left_out)
        while block := list(islice(short, CONTROLS_AT_ONCE)):
            for row, pair in zip(block, control.pairs(block, self.wording)):
                if pair is None:
                    left_out["examples that cannot be read"] += 1
                elif pair["prompt"] == row["prompt"]:
                    yield {**row, **pair}
                else:
                    yield from self.short([{**row, **pair, "is_reworded": True}], left_out)


def reasons(left_out: dict[str, int]) -> str:
    return ", ".join(f"{count:,} ({reason})" for reason, count in left_out.items() if count) or "none"


def choose_groups(sizes: Counter[str], tasks: int) -> list[str]:
    total = sum(sizes.values())
    chosen, held = [], 0
    for name in sorted(sizes, key=digest):
        if held < max(tasks, MIN_HELD_OUT * total) and held + sizes[name] <= MAX_HELD_OUT * total:
            chosen.append(name)
            held += sizes[name]
    return chosen


def hold_out(dataset: Selection, limits: Limits, tasks: int) -> Row:
    """Chooses whole repositories, or files if there are too few of those, and so many tasks evenly from them."""
    left_out: Counter[str] = Counter()
    sizes: dict[str, Counter[str]] = {"repositories": Counter(), "files": Counter()}
    repositories = set()
    for row in limits.short(dataset, left_out):
        repositories.add(repository(row))
        for unit, own in sizes.items():
            own[group(row, unit)] += 1
    unit = "repositories" if len(repositories - {None}) >= 3 else "files"
    groups = choose_groups(sizes[unit], tasks)
    scored: dict[str, list[Row]] = {name: [] for name in groups[:tasks]}
    candidates = limits.short((it for it in dataset if group(it, unit) in scored), Counter())
    for row in limits.usable(candidates, left_out):
        scored[group(row, unit)].append(row)
    turns = zip_longest(*(sorted(own, key=lambda it: digest(it["id"])) for own in scored.values()))
    rows = [row for turn in turns for row in turn if row]
    if not rows:
        raise Failure(f"--data needs usable samples from at least three files. Left out: {reasons(left_out)}")
    return {"unit": unit, "groups": groups, "rows": rows[:tasks]}


def pool(rows: Selection, held_out: Row, limits: Limits) -> Row:
    """The samples that may be trained on, and the counts of the others."""
    left_out: Counter[str] = Counter()
    groups = set(held_out["groups"])
    # A further dataset may not say where its functions come from.
    scored = {row["id"] for row in held_out["rows"]}

    def allowed() -> Iterator[Row]:
        for row in rows:
            if group(row, held_out["unit"]) in groups or (not meta(row) and row["id"] in scored):
                left_out["held out"] += 1
            else:
                yield row

    columns = ("id", "prompt", "control_prompt", "completion", "tokens", "is_reworded", *TWIN_COLUMNS)
    slim = ({name: row.get(name) for name in columns} for row in limits.usable(allowed(), left_out))
    kept = heapq.nsmallest(MAX_POOL, slim, key=lambda it: digest(it["id"]))
    if not kept:
        raise Failure(f"no sample is left to train on. Left out: {reasons(left_out)}")
    return {"rows": kept, "left_out": left_out}


def lessons(rows: list[Row], tokens: int, seed: int) -> list[Row]:
    """Samples with so many tokens in all. They are repeated only if there are too few."""
    chosen = []
    for row in cycle(sorted(rows, key=lambda it: digest(seed, it["id"]))):
        if tokens <= 0:
            break
        chosen.append(row)
        tokens -= row["tokens"]
    return chosen


def without_twin(scored: list[Row], learnt: list[Row], work: Path) -> set[str]:
    """The ids of the scored samples that share neither code, behaviour nor name with a learnt one."""
    # Many repositories solve the same exercise, in other words but under the same name.
    names = {plain_name(row) for row in learnt} - MASKED_NAMES
    with tempfile.TemporaryDirectory(dir=work) as folder:
        excluded = write_rows(Path(folder, "learnt.jsonl"), learnt)
        with opened(write_rows(Path(folder, "scored.jsonl"), scored), work, f"--exclude={excluded}") as rest:
            return {row["id"] for row in rest if plain_name(row) not in names}
