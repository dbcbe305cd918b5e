"""Stands in for the Hugging Face Hub and its download server, on loopback.

usage: mock_hub.py FOLDER

FOLDER/OWNER/NAME/COMMIT/ holds the files of a commit, and FOLDER/OWNER/NAME/refs.json the commit of each revision. The
first line of the output has the URLs of both servers. Each request is added to FOLDER/requests.jsonl. The download
server also has the files of FOLDER/softwareheritage, as a bucket does.

The owner decides how a dataset behaves:
  gated, private   need the token hf_secret
  flaky            rate limits, failures, links that expire, cut connections and ignored ranges
  spent            has reached the limit for downloads
"""

import collections
import hashlib
import json
import sys
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import parse_qs, quote, unquote, urlsplit

ROOT = Path(sys.argv[1])
PAGE_ENTRIES = 3
USES_OF_FLAKY_LINK = 3
LOCK = threading.Lock()
COUNTS: collections.Counter[str] = collections.Counter()


def count(name: str) -> int:
    with LOCK:
        COUNTS[name] += 1
        return COUNTS[name]


def oid(file: Path) -> str:
    with file.open("rb") as content:
        return hashlib.file_digest(content, "sha1").hexdigest()


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, format: str, *args: object) -> None:
        pass

    def send(self, status: int, body: bytes = b"", headers: dict[str, str] | None = None, is_cut: bool = False) -> None:
        sent = b"" if self.command == "HEAD" else body[: len(body) // 2] if is_cut else body
        note = {"server": type(self).__name__, "path": self.path, "status": status, "bytes": len(sent)}
        with LOCK, (ROOT / "requests.jsonl").open("a") as log:
            print(json.dumps(note | {"token": self.headers["Authorization"], "is_cut": is_cut}), file=log)
        self.send_response(status)
        for name, value in ({"Content-Length": str(len(body))} | (headers or {})).items():
            self.send_header(name, value)
        self.close_connection = is_cut
        try:
            self.end_headers()
            self.wfile.write(sent)
        except ConnectionError:
            self.close_connection = True

    def refuse(self, status: int, code: str) -> None:
        self.send(status, json.dumps({"error": code}).encode(), {"X-Error-Code": code})

    def do_GET(self) -> None:
        url = urlsplit(self.path)
        query = {name: values[0] for name, values in parse_qs(url.query).items()}
        self.answer([unquote(part) for part in url.path.split("/") if part], query)

    do_HEAD = do_GET

    def answer(self, parts: list[str], query: dict[str, str]) -> None:
        raise NotImplementedError


class Hub(Handler):
    def answer(self, parts: list[str], query: dict[str, str]) -> None:
        if len(parts) == 4 and parts[0] == "api":
            parts += ["revision", "main"]
        if len(parts) < 5 or "datasets" not in parts[:2]:
            return self.send(404)
        owner, name, kind, revision, *rest = parts[parts.index("datasets") + 1 :]
        repository, path = ROOT / owner / name, "/".join(rest)
        has_token = self.headers["Authorization"] == "Bearer hf_secret"
        if not repository.is_dir() or (owner == "private" and not has_token):
            return self.refuse(404 if has_token else 401, "RepoNotFound")
        if owner == "gated" and not has_token and kind in ("resolve", "cached"):
            return self.refuse(403 if self.headers["Authorization"] else 401, "GatedRepo")
        if owner == "spent" and kind == "resolve":
            return self.refuse(429, "EgressLimitReached")
        if owner == "flaky" and count(kind) % 8 == 2:
            return self.send(429, headers={"RateLimit": '"resolvers";r=0;t=1'})
        commit = json.loads((repository / "refs.json").read_text()).get(revision, revision)
        top = repository / commit
        if not top.is_dir():
            return self.refuse(404, "RevisionNotFound")
        if kind == "revision":
            return self.send(200, json.dumps({"id": f"{owner}/{name}", "sha": commit}).encode())
        if not ((top / path).is_dir() if kind == "tree" else (top / path).is_file()):
            return self.refuse(404, "EntryNotFound")
        if kind == "tree":
            return self.list_folder(top, path, query, is_cut=owner == "flaky" and count("page") == 2)
        if kind == "resolve":
            return self.send(307, headers={"Location": f"/datasets/{owner}/{name}/cached/{commit}/{quote(path)}"})
        link = f"{DOWNLOADS}/{owner}/{name}/{commit}/{quote(path)}?signature=signed{count('link')}"
        size, etag = str((top / path).stat().st_size), hashlib.sha256(f"{commit}{path}".encode()).hexdigest()
        self.send(302, headers={"Location": link, "X-Repo-Commit": commit, "X-Linked-Size": size, "ETag": etag})

    def list_folder(self, top: Path, path: str, query: dict[str, str], is_cut: bool) -> None:
        is_deep, start = query.get("recursive", "").lower() == "true", int(query.get("cursor", 0))
        found = sorted((top / path).rglob("*") if is_deep else (top / path).iterdir())
        entries = [
            {"type": "file", "size": it.stat().st_size, "oid": oid(it), "path": str(it.relative_to(top))}
            if it.is_file()
            else {"type": "directory", "size": 0, "oid": "0" * 40, "path": str(it.relative_to(top))}
            for it in found[start : start + PAGE_ENTRIES]
        ]
        link = f'<{HUB}{urlsplit(self.path).path}?recursive={is_deep}&cursor={start + PAGE_ENTRIES}>; rel="next"'
        self.send(200, json.dumps(entries).encode(), {"Link": link} if found[start + PAGE_ENTRIES :] else {}, is_cut)


class Downloads(Handler):
    def answer(self, parts: list[str], query: dict[str, str]) -> None:
        file = ROOT.joinpath(*parts)
        if not file.is_file():
            return self.send(404)
        turn = count("download") % 7 if parts[0] == "flaky" else 0
        if parts[0] == "flaky" and count(query["signature"]) > USES_OF_FLAKY_LINK:
            return self.send(403)
        if turn == 2:
            return self.send(503)
        size, wanted = file.stat().st_size, self.headers["Range"]
        if not wanted or turn == 4:
            return self.send(200, file.read_bytes())
        start, _, end = wanted.removeprefix("bytes=").partition("-")
        first, last = int(start), min(int(end or size), size - 1)
        with file.open("rb") as content:
            content.seek(first)
            body = content.read(last + 1 - first)
        self.send(206, body, {"Content-Range": f"bytes {first}-{last}/{size}"}, is_cut=turn in (1, 5))


class Server(ThreadingHTTPServer):
    request_queue_size = 256

    def handle_error(self, request: object, client_address: object) -> None:
        if not isinstance(sys.exception(), ConnectionError):
            raise


def serve(handler: type[Handler]) -> str:
    server = Server(("127.0.0.1", 0), handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return f"http://127.0.0.1:{server.server_port}"


HUB, DOWNLOADS = serve(Hub), serve(Downloads)
print(HUB, DOWNLOADS, flush=True)
threading.Event().wait()
