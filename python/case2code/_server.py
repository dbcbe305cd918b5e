"""Sends requests to ``case2code serve``, and starts one if ``CASE2CODE_URL`` names none."""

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
from typing import Any

from . import program

# How long to go on if the server is busy or cannot be reached.
RETRY_S = 600
# The server refuses larger requests.
MAX_BODY_BYTES = 32 << 20

_server: subprocess.Popen[str] | None = None
_url = ""
# Trainers call reward functions from several threads.
_starting = threading.Lock()


def sendable(completion: Any) -> Any:
    """Replaces a completion for which the whole request would fail. It then gets the reward 0."""
    try:
        text = json.dumps(completion, default=lambda _: None)
    except (TypeError, ValueError, RecursionError):
        return None
    return json.loads(text, parse_constant=lambda _: None) if len(text) <= MAX_BODY_BYTES // 2 else None


def post(path: str, body: bytes, cookie: str = "") -> tuple[Any, str]:
    """Returns the response, and the cookie that it sets."""
    headers = {"Content-Type": "application/json", **({"Cookie": cookie} if cookie else {})}
    if os.environ.get("CASE2CODE_TOKEN"):
        headers["Authorization"] = "Bearer " + os.environ["CASE2CODE_TOKEN"]
    # A proxy cannot reach the server that this process starts.
    opener = urllib.request.build_opener(urllib.request.ProxyHandler(None if os.environ.get("CASE2CODE_URL") else {}))
    deadline, has_warned = time.monotonic() + RETRY_S, False
    while True:
        request = urllib.request.Request(_address() + path, body, headers)
        try:
            with opener.open(request) as response:
                return json.load(response), response.headers.get("Set-Cookie", "").partition(";")[0]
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
