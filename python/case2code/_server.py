"""Sends requests to ``case2code serve``, and starts one if ``CASE2CODE_URL`` names none."""

from __future__ import annotations

import atexit
import http.client
import json
import os
import socket
import subprocess
import sys
import threading
import time
import urllib.error
import urllib.request
import warnings
from collections.abc import Sequence
from typing import Any

from ._program import environment, program

# How long to go on if the server is busy or cannot be reached.
RETRY_S = 600
# How long to wait for one response.
TIMEOUT_S = 120
# A server that is only busy still answers a probe within this time.
PROBE_S = 30
# The server says so if one program breaks every sandbox.
BROKEN_SANDBOX = "every attempt to run the program failed"
# So many requests are sent at the same time.
THREADS = 16
# The server refuses larger requests.
MAX_BODY_BYTES = 32 << 20

# The local servers, by their further flags.
_servers: dict[tuple[str, ...], _LocalServer] = {}
# When the first request failed after the last one that worked.
_failing_since: float | None = None
# Trainers call reward functions from several threads.
_starting = threading.Lock()


def sendable(completion: Any) -> Any:
    """Replaces a completion for which the whole request would fail. It then gets the reward 0."""
    try:
        text = json.dumps(completion, default=lambda _: None)
    except (TypeError, ValueError, RecursionError):
        return None
    return json.loads(text, parse_constant=lambda _: None) if len(text) <= MAX_BODY_BYTES // 2 else None


class Unavailable(RuntimeError):
    """No server has given a result. That is no fault of the model, so its reward is unknown."""


class Refused(RuntimeError, ValueError):
    """The request is wrong. ``reason`` has the server's words."""

    reason = ""


def post(path: str, body: bytes, flags: Sequence[str] = ()) -> Any:
    """Returns the response. Every request may be repeated, also at another server.

    ``flags`` are those that a server needs for this request, if this process starts one.

    Raises ``Unavailable`` if that does not help, and ``RuntimeError`` if the request is wrong.
    """
    global _failing_since
    headers = {"Content-Type": "application/json"}
    if os.environ.get("CASE2CODE_TOKEN"):
        headers["Authorization"] = "Bearer " + os.environ["CASE2CODE_TOKEN"]
    # A proxy cannot reach the server that this process starts.
    opener = urllib.request.build_opener(urllib.request.ProxyHandler(None if os.environ.get("CASE2CODE_URL") else {}))
    started, pause_s, broken_sandboxes = time.monotonic(), 0.05, 0
    timeout_s = TIMEOUT_S
    while True:
        server = _local_server(flags)
        address = server.address() if server else os.environ["CASE2CODE_URL"].rstrip("/")
        try:
            with opener.open(urllib.request.Request(address + path, body, headers), timeout=timeout_s) as response:
                result = json.load(response)
            _failing_since = None
            if isinstance(result, dict) and result.get("reward", 0) is None and result.get("failure"):
                warnings.warn(f"a reward is unknown: {result['failure'].partition(':')[0]}", stacklevel=2)
                raise Unavailable(f"{path}: {result['failure']}")
            return result
        except urllib.error.HTTPError as error:
            with error:
                text = error.read().decode(errors="replace")
            problem = f"{error.code} {text}"
            if error.code < 500 and error.code not in (408, 429):
                refusal = Refused(f"{path}: {problem}")
                refusal.reason = json.loads(text).get("error", text) if text.startswith('{"error"') else problem
                raise refusal from error
            broken_sandboxes += BROKEN_SANDBOX in problem
        except (OSError, ValueError, http.client.HTTPException) as error:
            problem = str(error)
            if server:
                server.note_failure(address, getattr(error, "reason", error))
                # A busy server would never finish a long request that always begins anew.
                timeout_s = min(2 * timeout_s, RETRY_S)
        if _failing_since is None:
            _failing_since = time.monotonic()
            print(f"case2code: {address} gives no result ({problem}); trying for {RETRY_S} s", file=sys.stderr)
        # Once that time is over, the other requests of a batch do not wait as long again.
        if broken_sandboxes > 1 or time.monotonic() > min(started, _failing_since or started) + RETRY_S:
            print(f"case2code: {address}{path} gives no result, so a reward is unknown", file=sys.stderr)
            raise Unavailable(f"{path}: {problem}")
        time.sleep(pause_s)
        pause_s = min(2 * pause_s, 2.0)


def local_address(flags: Sequence[str]) -> str:
    """The URL of the local server with these flags, for ``borrow``. It is empty if there is none."""
    server = _servers.get(tuple(flags))
    return server.url if server else ""


def borrow(flags: Sequence[str], url: str) -> None:
    """Uses the server of another process, for as long as that server runs."""
    _servers.setdefault(tuple(flags), _LocalServer(flags, url))


class _LocalServer:
    """A server of this process, or of the one that has started it."""

    def __init__(self, flags: Sequence[str], url: str = "") -> None:
        self.flags, self.url = flags, url
        # None while the server is borrowed.
        self.process: subprocess.Popen[str] | None = None

    def address(self) -> str:
        """Starts the server if it does not run."""
        with _starting:
            if not self.url or (self.process and self.process.poll() is not None):
                # The server ends when its stdin is closed, so it does not outlive this process.
                command = [program(), "serve", "--address", "127.0.0.1:0", "--until-eof", *self.flags]
                variables = {"CASE2CODE_LOG": "error", **environment()}
                pipe = subprocess.PIPE
                self.process = subprocess.Popen(command, stdin=pipe, stdout=pipe, text=True, env=variables)
                atexit.register(self.process.terminate)
                line = self.process.stdout.readline()  # type: ignore[union-attr]
                if not line:
                    raise RuntimeError("case2code serve did not start; it has printed the reason")
                self.url = line.split()[-1]
            return self.url

    def note_failure(self, address: str, cause: object) -> None:
        """Gives up an own server that hangs, and a borrowed one that has ended."""
        hangs = isinstance(cause, socket.timeout) and not _responds(address)
        with _starting:
            if address != self.url:
                return
            if self.process and hangs:
                self.process.kill()
            elif not self.process and isinstance(cause, ConnectionRefusedError):
                self.url = ""


def _responds(address: str) -> bool:
    connection = http.client.HTTPConnection(address.removeprefix("http://"), timeout=min(PROBE_S, TIMEOUT_S))
    try:
        connection.request("GET", "/livez")
        connection.getresponse()
    except (OSError, http.client.HTTPException):
        return False
    finally:
        connection.close()
    return True


def _local_server(flags: Sequence[str]) -> _LocalServer | None:
    """Any server can take a request that needs no flags."""
    if os.environ.get("CASE2CODE_URL"):
        return None
    with _starting:
        if not flags and _servers:
            return next(iter(_servers.values()))
        return _servers.setdefault(tuple(flags), _LocalServer(flags))


def _borrow_after_fork() -> None:
    global _starting
    _starting = threading.Lock()
    for server in _servers.values():
        server.process = None


os.register_at_fork(after_in_child=_borrow_after_fork)
