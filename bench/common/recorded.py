"""An LLM server with a strong model's recorded answers for the functions of examples/ and those derived from them.

An answer is found by its step and the names that the request defines, so it outlasts a change of wording.
"""

import contextlib
import json
import re
import threading
import urllib.request
from collections import Counter
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

import replay

ANSWERS = replay.ROOT / "bench/common/answers.jsonl"
OPENINGS = {path.stem: path.read_text()[:30] for path in (replay.ROOT / "prompts").glob("*.jinja")}
IN_INSTRUCTIONS = {"generate", "generate_wide", "clip_words", "merge_stock"}


def key_of(prompt: str) -> str:
    step = next((name for name, opening in sorted(OPENINGS.items()) if prompt.startswith(opening)), "attempt")
    if step == "judge" and "\ntrivial: " not in prompt:
        step = "judge-calls"
    return " ".join([step, *sorted(set(re.findall(r"\bdef (\w+)\(", prompt)) - IN_INSTRUCTIONS)])


class Model:
    """With `upstream`, the base URL of a real server, it asks there for what is missing, and records that."""

    def __init__(self, upstream: str | None) -> None:
        rows = map(json.loads, ANSWERS.read_text().splitlines() if ANSWERS.exists() else [])
        self.answers: dict[str, list[str]] = {row["request"]: row["answers"] for row in rows}
        self.upstream, self.url = upstream, ""
        self.asked: Counter[str] = Counter()
        self.missing: list[str] = []

    def answer(self, body: bytes, prompt: str) -> str:
        key = key_of(prompt)
        if " " not in key:  # the client's check that the server is up
            return "ok"
        known = self.answers.setdefault(key, [])
        self.asked[key] += 1
        if self.upstream and self.asked[key] > len(known):
            request = urllib.request.Request(f"{self.upstream}/chat/completions", body)
            request.add_header("Content-Type", "application/json")
            with urllib.request.urlopen(request) as response:
                known.append(json.load(response)["choices"][0]["message"]["content"])
        if not known:
            self.missing.append(key)
        return known[min(self.asked[key], len(known)) - 1] if known else "No answer is recorded."

    def save(self) -> None:
        rows = ({"request": key, "answers": answers} for key, answers in sorted(self.answers.items()) if answers)
        ANSWERS.write_text("".join(json.dumps(row) + "\n" for row in rows))


@contextlib.contextmanager
def serve(upstream: str | None = None) -> Iterator[Model]:
    model = Model(upstream)

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            body = self.rfile.read(int(self.headers["Content-Length"]))
            prompt = json.loads(body)["messages"][-1]["content"]
            text = model.answer(body, prompt)
            choice = {"index": 0, "finish_reason": "stop", "message": {"role": "assistant", "content": text}}
            usage = {"prompt_tokens": len(prompt) // 4, "completion_tokens": len(text) // 4}
            reply = json.dumps({"model": "recorded", "choices": [choice], "usage": usage}).encode()
            self.send_response(200)
            self.send_header("Content-Length", str(len(reply)))
            self.end_headers()
            self.wfile.write(reply)

        def log_message(self, format: str, *args: Any) -> None:
            pass

    class Server(ThreadingHTTPServer):
        request_queue_size = 512

    with Server(("127.0.0.1", 0), Handler) as server:
        model.url = f"http://127.0.0.1:{server.server_port}/v1"
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield model
        server.shutdown()
    if upstream:
        model.save()
