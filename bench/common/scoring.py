"""Reads samples and scores answers with `case2code serve`, for bench/samples/fairness and bench/blind."""

import contextlib
import importlib
import json
import subprocess
import sys
import time
import urllib.error
import urllib.request
from collections.abc import Iterator
from http.cookiejar import CookieJar
from pathlib import Path
from typing import Any

import replay

Row = dict[str, Any]
RETRY_S = 300


def read_part(part: Path) -> list[Row]:
    if part.suffix != ".parquet":
        return [json.loads(line) for line in part.read_bytes().splitlines() if line.strip()]
    try:
        return list(importlib.import_module("pyarrow.parquet").read_table(part).to_pylist())
    except ImportError:
        sys.exit(f"{part}: reading Parquet needs `pip install pyarrow`")


def read_samples(outs: list[Path], task: str = "induction") -> Iterator[Row]:
    """Yields the samples of a task, from output folders or single parts."""
    for out in outs:
        parts = [out] if out.is_file() else sorted([*out.glob("data/part-*"), *out.glob("validation/part-*")])
        if not parts and not (out / "run.json").exists():
            sys.exit(f"{out} is neither an output folder nor a file with samples")
        for row in (row for part in parts for row in read_part(part)):
            if "examples" not in row:
                sys.exit(f"{out} has no column `examples`; use --format parquet or jsonl")
            row = {"task": "induction", "given": "", "completion": row.get("output")} | row
            for name in ("prompt", "completion"):
                if isinstance(row[name], list):
                    row[name] = "".join(message["content"] for message in row[name])
            if row["task"] == task:
                yield row


def held_out(sample: Row) -> list[Row]:
    """The examples whose input the prompt does not show."""
    shown = {sample["examples"][index]["input"] for index in sample["shown"]}
    return [example for example in sample["examples"] if example["input"] not in shown]


@contextlib.contextmanager
def server() -> Iterator[str]:
    """Starts `case2code serve` with its defaults. Yields its URL."""
    command = [str(replay.BIN / "case2code"), "serve", "--address", "127.0.0.1:0", "--until-eof"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
        line = process.stdout.readline() if process.stdout else ""
        if not line:
            sys.exit("case2code serve did not start")
        yield line.split()[-1]


def post(url: str, message: object, cookies: CookieJar | None = None) -> Any:
    """Repeats the request while the server is busy. Raises ValueError if it is refused."""
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPCookieProcessor(cookies))
    deadline = time.monotonic() + RETRY_S
    while True:
        try:
            with opener.open(url, json.dumps(message).encode()) as response:
                return json.load(response)
        except urllib.error.HTTPError as error:
            if error.code not in (503, 504) or time.monotonic() > deadline:
                raise ValueError(f"{error.code} {error.read().decode()}") from error
        time.sleep(1)


def verify(url: str, sample: Row, answer: str) -> Row:
    tests = {name: sample[name] for name in ("function_name", "examples", "shown", "code", "given")}
    tests |= {name: sample[name] for name in ("task", "timeout") if name in sample}
    return dict(post(url + "/verify", tests | {"completion": answer}))


def episode_reward(url: str, sample: Row, answer: str) -> Row:
    """Scores an answer on the tests and on inputs from the generator of the sample."""
    cookies, columns = CookieJar(), ("function_name", "examples", "code", "given", "generator")
    post(url + "/seed_session", {name: sample.get(name) for name in columns}, cookies)
    return dict(post(url + "/verify", {"completion": f"```python\n{answer.strip()}\n```"}, cookies))
