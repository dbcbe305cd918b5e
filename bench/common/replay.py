"""Functions that the scripts in bench/ share. They start an LLM server that replays recorded answers, start
RabbitMQ, write inputs and read the output of runs."""
import contextlib
import json
import os
import pathlib
import socket
import subprocess
import sys
import tempfile
import time
import urllib.request

ROOT = pathlib.Path(__file__).resolve().parents[2]
BIN = pathlib.Path(os.environ.get("CASE2CODE_BIN") or ROOT / "target" / os.environ.get("CASE2CODE_BUILD", "debug")).resolve()
EXAMPLES = sorted((ROOT / "examples").glob("*.py"))
TEST_SET = "dataset/test.jsonl of https://github.com/choosewhatulike/case2code"


def free_port():
    with socket.socket() as listener:
        listener.bind(("127.0.0.1", 0))
        return listener.getsockname()[1]


@contextlib.contextmanager
def replay_llm(*flags, corpus, port=None):
    """Starts an LLM server that replays the answers of a corpus. Yields its base URL."""
    port = port or free_port()
    command = [ROOT / "bench/common/replay_llm.py", "--functions", corpus[0], "--completions", corpus[1]]
    server = subprocess.Popen([sys.executable, *map(str, command), "--port", str(port), *map(str, flags)],
                              stdout=subprocess.PIPE, text=True)
    try:
        assert server.stdout.readline().startswith("ready"), "replay-llm did not start"
        yield f"http://127.0.0.1:{port}/v1"
    finally:
        server.kill()
        server.wait()


def write_corpus(folder, entries):
    """Writes functions and an LLM's answers for them. Each entry is an id, code and examples. Returns both paths."""
    paths = folder / "raw.jsonl", folder / "completions.jsonl"
    with paths[0].open("w") as functions, paths[1].open("w") as answers:
        for key, code, examples in entries:
            functions.write(json.dumps({"id": key, "content": code}) + "\n")
            answers.write(json.dumps({"id": key, "completion": f"```python\n{examples.strip()}\n```"}) + "\n")
    return paths


@contextlib.contextmanager
def broker():
    """Starts a RabbitMQ server. Yields its URL."""
    folder = tempfile.TemporaryDirectory(prefix="case2code-broker-")
    port, home = free_port(), pathlib.Path(folder.name)
    (home / "plugins").write_text("[].\n")
    (home / "rabbitmq.conf").write_text(f"listeners.tcp.1 = 127.0.0.1:{port}\n")
    env = dict(os.environ, HOME=folder.name, RABBITMQ_NODENAME=f"bench-{port}@localhost",
               RABBITMQ_NODE_PORT=str(port), RABBITMQ_DIST_PORT=str(free_port()),
               RABBITMQ_MNESIA_BASE=str(home / "data"), RABBITMQ_LOGS=str(home / "log"),
               RABBITMQ_CONFIG_FILE=str(home / "rabbitmq.conf"),
               RABBITMQ_ENABLED_PLUGINS_FILE=str(home / "plugins"))
    server = subprocess.Popen(["/usr/lib/rabbitmq/bin/rabbitmq-server"], env=env, start_new_session=True,
                              stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    try:
        deadline = time.monotonic() + 120
        while "Server startup complete" not in (home / "log").read_text() if (home / "log").exists() else True:
            assert time.monotonic() < deadline and server.poll() is None, "rabbitmq-server did not start"
            time.sleep(0.1)
        yield f"amqp://guest:guest@127.0.0.1:{port}/%2f"
    finally:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(server.pid, 9)
        server.wait()


def wait_for(condition, what, seconds=120, pause=0.1):
    """Waits until `condition()` is true. Returns its value."""
    deadline = time.monotonic() + seconds
    while not (seen := condition()):
        assert time.monotonic() < deadline, f"waited {seconds} s: {what}"
        time.sleep(pause)
    return seen


def case2code(*arguments, programs=BIN, **options):
    """Runs `case2code` and waits for its end."""
    return subprocess.run([str(programs.resolve() / "case2code"), *map(str, arguments)], check=True, **options)


def generated_inputs(folder, programs=BIN):
    """Returns the functions of examples/ with inputs by the built-in writer, which it also writes to `folder`."""
    functions, inputs = folder / "functions.jsonl", folder / "inputs.jsonl"
    options = {"programs": programs, "stderr": subprocess.DEVNULL}
    case2code("collect", *EXAMPLES, stdout=functions.open("w"), **options)
    case2code("write-inputs", functions, "--writer", "builtin", stdout=inputs.open("w"), **options)
    return [json.loads(line) for line in inputs.open()]


def parts(out):
    """Returns the bytes of each file in data/ and rejected/."""
    return {str(path.relative_to(out)): path.read_bytes()
            for name in ("data", "rejected") for path in sorted((out / name).glob("*"))}


def rows(out, name):
    """Returns the rows of data/ or rejected/, if the run has written JSON Lines."""
    return [json.loads(line) for path in sorted((out / name).glob("*.jsonl")) for line in path.open()]


def counts(out):
    """Returns the counts in run.json."""
    return json.loads((out / "run.json").read_text())["counts"]
