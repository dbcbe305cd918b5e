"""An LLM server for generated functions. Like vLLM, it works on some requests at once, and queues all others."""

from __future__ import annotations

import json
import pathlib
import re
import threading
import time
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

TOKENS_PER_ANSWER = 1000
INPUTS = ", ".join(f"dict(size={size})" for size in (0, 1, 2, 3, 5, 7, 8, 9, 12, 15, 20, 31))
# The right answers in the test of `--review auto`: the question to which the answer is yes, and the call to drop.
OBJECTIONS = {
    **dict.fromkeys(["count_vowels", "is_ascending", "average"], "buggy"),
    **dict.fromkeys(["welcome", "get_port", "make_user"], "trivial"),
    **dict.fromkeys(["rate", "digest", "risk"], "not_inferable"),
    **dict.fromkeys(["fibonacci", "is_prime"], "mask"),
}
DROPPED_CALLS = {"count_runs": "4", "split_evenly": "5", "adjust": "2", "tidy": "3", "fibonacci": "5", "is_prime": "2"}


def judged(objection: str = "", dropped: str = "none") -> str:
    """A reviewer's answer that says yes only to the question with the label `objection`."""
    labels = ["buggy", "trivial", "not_inferable", "mask"]
    lines = [f"{label}: {'yes' if label == objection else 'no'}" for label in labels]
    return "\n".join(["reason: As shown.", *lines, f"drop: {dropped}"])


def source_of(number: int) -> str:
    return f"def fee_{number}(size):\n    if size > 7:\n        return size * 3\n    return size + {number + 1}\n"


def write_corpus(path: pathlib.Path, functions: int) -> None:
    with path.open("w") as file:
        for number in range(functions):
            print(json.dumps({"id": str(number), "content": source_of(number)}), file=file)


class MockModel(ThreadingHTTPServer):
    request_queue_size = 1024

    def __init__(self, slots: int, latency_s: float) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}/v1"
        self.slots = slots
        self.free_slots = threading.Semaphore(slots)
        self.latency_s = latency_s
        # Which review test goes wrong, counted from 1.
        self.slips_in_test = 0
        self.tests = 0
        # After so many answers about functions, no request gets an answer.
        self.hangs_after: int | None = None
        # While it lasts: "error", "hang" or "nonsense".
        self.fault: str | None = None
        self.tokens_per_answer = TOKENS_PER_ANSWER
        # For each answer about a function: its number, and the time.
        self.answers: list[tuple[int, float]] = []
        self.tokens = 0
        self.counting = threading.Lock()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def review(self, name: str) -> str:
        objection = OBJECTIONS.get(name, "")
        if name == "count_runs":
            self.tests += 1
            if self.tests == self.slips_in_test:
                objection = "trivial"
        return judged(objection, DROPPED_CALLS.get(name, "none"))

    def answer(self, prompt: str) -> tuple[str, int]:
        """Returns the text and its tokens."""
        if self.hangs_after is not None and len(self.answers) >= self.hangs_after:
            threading.Event().wait()
        while self.fault == "hang":
            time.sleep(0.1)
        if self.fault == "nonsense":
            time.sleep(self.latency_s)
            return "!" * 200, self.tokens_per_answer
        if prompt.startswith("Say yes."):
            return "yes", 2
        function = re.search(r"fee_(\d+)", prompt)
        if function:
            with self.free_slots:
                time.sleep(self.latency_s)
            self.answers.append((int(function[1]), time.monotonic()))
        if prompt.startswith("You judge"):
            text = self.review(re.findall(r"def (\w+)\(", prompt)[-1])
        elif prompt.startswith(("Rewrite", "Fix")):
            text = "unchanged"
        elif function and "size * 3" not in prompt:
            text = f"```python\n{source_of(int(function[1]))}```"
        else:
            text = f"```python\nexamples = [{INPUTS}]\n```"
        return text, self.tokens_per_answer


class Handler(BaseHTTPRequestHandler):
    server: MockModel

    def do_POST(self) -> None:
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if self.server.fault == "error":
            self.send_error(500)
            return
        prompt = request["messages"][-1]["content"]
        text, tokens = self.server.answer(prompt)
        with self.server.counting:
            self.server.tokens += tokens
        # If a longer prompt had the same count, the client would conclude that the server cuts prompts.
        prompt_tokens = tokens * (750 + len(prompt) % 101) // 1000
        usage = {"prompt_tokens": prompt_tokens, "completion_tokens": tokens - prompt_tokens}
        reply = {"choices": [{"message": {"content": text}, "finish_reason": "stop"}], "usage": usage}
        with suppress(ConnectionError):
            self.send_response(200)
            self.end_headers()
            self.wfile.write(json.dumps(reply).encode())

    def do_GET(self) -> None:
        self.send_error(404)

    def log_message(self, *_: object) -> None:
        pass
