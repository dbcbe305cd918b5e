"""An S3 server in memory, with the bucket `bucket`. It notes each write, and knows no multipart uploads."""

from __future__ import annotations

import re
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qs, unquote, urlsplit

MODIFIED = "2026-01-01T00:00:00Z"


class MockStore(ThreadingHTTPServer):
    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.objects: dict[str, bytes] = {}
        # The key and the time of each PUT request.
        self.writes: list[tuple[str, float]] = []
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def environment(self) -> dict[str, str]:
        url = f"http://127.0.0.1:{self.server_port}"
        return {"AWS_ENDPOINT_URL": url, "AWS_ACCESS_KEY_ID": "dummy", "AWS_SECRET_ACCESS_KEY": "dummy"}


class Handler(BaseHTTPRequestHandler):
    server: MockStore

    def log_message(self, *_: object) -> None:
        pass

    def key(self) -> str:
        return unquote(urlsplit(self.path).path).removeprefix("/bucket/")

    def reply(self, status: int, body: bytes = b"", content_range: str | None = None) -> None:
        self.send_response(status)
        self.send_header("etag", '"0"')
        self.send_header("content-length", str(len(body)))
        if content_range:
            self.send_header("content-range", content_range)
        self.end_headers()
        self.wfile.write(body)

    def do_PUT(self) -> None:
        self.server.objects[self.key()] = self.rfile.read(int(self.headers["content-length"]))
        self.server.writes.append((self.key(), time.monotonic()))
        self.reply(200)

    def do_DELETE(self) -> None:
        self.server.objects.pop(self.key(), None)
        self.reply(204)

    def do_GET(self) -> None:
        query = parse_qs(urlsplit(self.path).query)
        body = self.server.objects.get(self.key())
        if "list-type" in query:
            self.reply(200, self.listing(query.get("prefix", [""])[0]))
        elif body is None:
            self.reply(404)
        elif wanted := re.fullmatch(r"bytes=(\d+)-(\d+)", self.headers.get("range", "")):
            first, last = map(int, wanted.groups())
            self.reply(206, body[first : last + 1], f"bytes {first}-{last}/{len(body)}")
        else:
            self.reply(200, body)

    def listing(self, prefix: str) -> bytes:
        entries = (
            f"<Contents><Key>{key}</Key><LastModified>{MODIFIED}</LastModified><Size>{len(body)}</Size></Contents>"
            for key, body in sorted(self.server.objects.items())
            if key.startswith(prefix)
        )
        return f"<ListBucketResult>{''.join(entries)}</ListBucketResult>".encode()
