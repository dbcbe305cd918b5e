"""Three nodes of the pinned RabbitMQ in containers, with the settings that we ship."""

from __future__ import annotations

import os
import pathlib
import re
import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager

import replay

DEPLOY = pathlib.Path(__file__).resolve().parents[2] / "deploy"
ERLANG_FLAGS = "-setcookie CASE2CODE +sbwt none +sbwtdcpu none +sbwtdio none"


def docker(*arguments: str) -> None:
    subprocess.run(["docker", *arguments], check=True, stdout=subprocess.DEVNULL)


def is_listening(node: str) -> bool:
    probe = ["docker", "exec", node, "bash", "-c", "</dev/tcp/127.0.0.1/5672"]
    return subprocess.run(probe, capture_output=True).returncode == 0


@contextmanager
def three_nodes(query: str) -> Iterator[tuple[list[str], str]]:
    """Yields the names of the containers, and the value for --amqp-url. `query` ends each URL."""
    [image] = re.findall(r"RABBITMQ_IMAGE:-([^}]+)", (DEPLOY / "compose.yaml").read_text())
    subprocess.run([DEPLOY / "tests/images", image], check=True)
    network = f"case2code-bench-{os.getpid()}"
    ports = {f"{network}-{number}": replay.free_port() for number in range(3)}

    with ExitStack() as stack:
        settings = pathlib.Path(stack.enter_context(tempfile.NamedTemporaryFile()).name)
        shipped = (DEPLOY / "rabbitmq/rabbitmq.conf").read_text()
        settings.write_text(re.sub(r"load_definitions.*", "loopback_users = none", shipped))
        settings.chmod(0o644)
        docker("network", "create", network)
        stack.callback(docker, "network", "rm", network)

        for node, port in ports.items():
            flags = [f"--name={node}", f"--hostname={node}", f"--network={network}", f"--publish=127.0.0.1:{port}:5672"]
            flags += [f"--env=RABBITMQ_{name}_ERL_ARGS={ERLANG_FLAGS}" for name in ("SERVER_ADDITIONAL", "CTL")]
            docker("run", "--detach", *flags, f"--volume={settings}:/etc/rabbitmq/conf.d/90-bench.conf:ro", image)
            stack.callback(docker, "rm", "--force", "--volumes", node)

        first, *others = ports
        replay.wait_for(lambda: all(map(is_listening, ports)), "the nodes listen", seconds=300, pause=1)
        for node in others:
            docker("exec", "--user=rabbitmq", node, "rabbitmqctl", "join_cluster", f"rabbit@{first}")
        yield list(ports), ",".join(f"amqp://guest:guest@127.0.0.1:{port}/%2f{query}" for port in ports.values())
