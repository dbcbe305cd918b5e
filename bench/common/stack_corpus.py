"""Writes a corpus with the shape and the columns of The Stack.

Its rows are copies of this Python's installed files, nearly all of whose functions the collector rejects. Small
generated functions are added to them. Every few rows belong to another repository.
"""

from __future__ import annotations

import ast
import itertools
import pathlib
import random
import sysconfig
import warnings
from collections.abc import Iterator

import pyarrow
import pyarrow.parquet
from mock_model import source_of

FUNCTION_SHARE = 0.023
ROWS_PER_REPOSITORY = 6
ROWS_PER_FILE = 20_000
MAX_SOURCE_BYTES = 40_000
MAX_SOURCES = 4_000
LICENSES = ["MIT", "MIT", "Apache-2.0", "BSD-3-Clause"]


def count_items(source: str) -> int:
    """The functions and methods of a module."""
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        body = ast.parse(source).body
    members = [member for node in body if isinstance(node, ast.ClassDef) for member in node.body]
    return sum(isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef)) for node in body + members)


def installed_sources() -> list[tuple[str, str, int]]:
    """The name, the text and the number of items of some installed files, in a fixed random order."""
    folders = {sysconfig.get_path("stdlib"), sysconfig.get_path("purelib")}
    paths = sorted({path for folder in folders for path in pathlib.Path(folder).rglob("*.py")})
    random.Random(0).shuffle(paths)
    sources = []
    for path in paths[:MAX_SOURCES]:
        try:
            text = path.read_text()
            items = count_items(text) if len(text) <= MAX_SOURCE_BYTES else 0
        except (SyntaxError, ValueError):
            continue
        if items:
            sources.append((path.name, text, items))
    return sources


def rows(items: int) -> Iterator[dict[str, object]]:
    written = 0
    functions = 0
    for number, (name, text, count) in enumerate(itertools.cycle(installed_sources())):
        if written >= items:
            return
        written += count
        while functions < FUNCTION_SHARE * written:
            text += f"\n\n{source_of(functions)}"
            functions += 1
            written += 1
        repository = number // ROWS_PER_REPOSITORY
        yield {
            "content": text,
            "max_stars_repo_path": f"package{number % ROWS_PER_REPOSITORY}/{name}",
            "max_stars_repo_name": f"owner{repository}/project",
            "max_stars_repo_licenses": [LICENSES[repository % len(LICENSES)]],
        }


def write(folder: pathlib.Path, items: int) -> None:
    folder.mkdir()
    remaining = rows(items)
    for number in itertools.count():
        table = pyarrow.Table.from_pylist(list(itertools.islice(remaining, ROWS_PER_FILE)))
        if not table.num_rows:
            return
        path = folder / f"train-{number:05}.parquet"
        pyarrow.parquet.write_table(table, path, row_group_size=1000, use_dictionary=False, compression="zstd")
