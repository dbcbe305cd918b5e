"""Rewards for reinforcement learning. Each sample carries examples that its prompt does not show; they are the tests."""

from __future__ import annotations

import atexit
import http.client
import json
import os
import subprocess
import sys
import threading
import time
import urllib.error
import urllib.request
from typing import Any, Optional

from . import program

__all__ = ["held_out_tests"]

# The columns of a sample that the server needs.
COLUMNS = ("function_name", "examples", "shown", "code", "given", "task", "timeout", "partial")
# How long to go on if the server is busy or cannot be reached.
RETRY_S = 600
# The server refuses larger requests.
MAX_BODY_BYTES = 32 << 20

_server: Optional[subprocess.Popen[str]] = None
_url = ""
# Trainers call reward functions from several threads.
_starting = threading.Lock()


def held_out_tests(prompts: Any = None, completions: Any = (), **columns: Any) -> list[float]:
    """Returns 1.0 for each completion that passes the held-out tests of its sample, and 0.0 for the others.

    The column ``task`` says whether a completion is a function, an output (deduction) or a call (abduction).

    The signature is that of reward functions for TRL's ``GRPOTrainer``. The dataset must have the columns that
    ``case2code.load`` returns. With a column ``partial`` that is true, the reward is the share of the tests that pass.

    Programs run in the sandboxes of ``case2code serve`` at the address ``CASE2CODE_URL``. Without that variable, this
    process starts a server for itself.
    """
    known = {name: columns[name] for name in COLUMNS if columns.get(name) is not None}
    answers = [
        {"completion": _sendable(completion), **{name: values[index] for name, values in known.items()}}
        for index, completion in enumerate(completions)
    ]
    return [float(result["reward"]) for result in _post("/verify", answers)]


def _sendable(completion: Any) -> Any:
    """Replaces a completion for which the whole request would fail. It then gets the reward 0."""
    try:
        text = json.dumps(completion, default=lambda _: None)
    except (TypeError, ValueError, RecursionError):
        return None
    return json.loads(text, parse_constant=lambda _: None) if len(text) <= MAX_BODY_BYTES // 2 else None


def _post(path: str, answers: list[Any]) -> Any:
    body = json.dumps(answers).encode()
    if len(body) > MAX_BODY_BYTES and len(answers) > 1:
        half = len(answers) // 2
        return _post(path, answers[:half]) + _post(path, answers[half:])
    headers = {"Content-Type": "application/json"}
    if os.environ.get("CASE2CODE_TOKEN"):
        headers["Authorization"] = "Bearer " + os.environ["CASE2CODE_TOKEN"]
    # A proxy cannot reach the server that this process starts.
    opener = urllib.request.build_opener(urllib.request.ProxyHandler(None if os.environ.get("CASE2CODE_URL") else {}))
    deadline, has_warned = time.monotonic() + RETRY_S, False
    while True:
        request = urllib.request.Request(_address() + path, body, headers)
        try:
            with opener.open(request) as response:
                return json.load(response)
        except urllib.error.HTTPError as error:
            if error.code not in (502, 503, 504) or time.monotonic() > deadline:
                raise RuntimeError(f"{path}: {error.code} {error.read().decode(errors='replace')}") from error
        except (OSError, http.client.IncompleteRead) as error:
            if time.monotonic() > deadline:
                raise
            if not has_warned:
                print(f"case2code: {_address()} does not answer ({error}); trying for {RETRY_S} s", file=sys.stderr)
            has_warned = True
        time.sleep(1)


def _address() -> str:
    """The URL of the server. Starts one if there is none."""
    global _server, _url
    if os.environ.get("CASE2CODE_URL"):
        return os.environ["CASE2CODE_URL"].rstrip("/")
    with _starting:
        if _server is None or _server.poll() is not None:
            # The server ends when its stdin is closed, so it does not outlive this process.
            command = [program(), "serve", "--address", "127.0.0.1:0", "--until-eof"]
            _server = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
            atexit.register(_server.terminate)
            line = _server.stdout.readline()  # type: ignore[union-attr]
            if not line:
                raise RuntimeError("case2code serve did not start; it has printed the reason")
            _url = line.split()[-1]
        return _url
