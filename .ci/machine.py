"""Finds out which tests can run on this machine, and gets what can be had without a password."""

from __future__ import annotations

import ctypes
import os
import shutil
import subprocess
import sys
from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import Path

IMAGE = "python:3.13-slim-trixie"
DOCKER = ["docker", "--host=unix:///var/run/docker.sock"]
SYSTEM_RABBITMQ = Path("/usr/lib/rabbitmq/bin")
NOBODY = 65534

# The keys are the names of `Need` in crates/testing.
REMEDIES = {
    "RabbitMq": "Install the package rabbitmq-server. With micromamba or conda on the PATH, `make test` needs no root.",
    "Docker": "These need an engine that runs as root, and your user in the group `docker`. "
    "On Debian and Ubuntu, deploy/tests/services installs it.",
    "Namespaces": "On Ubuntu, run `sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0`. "
    "Start a container with `--security-opt seccomp=unconfined --security-opt apparmor=unconfined`.",
    "OrdinaryUser": "Run the tests without root, or in a folder that all users can read.",
    "Landlock": "Use Linux 6.2 or newer, with Landlock among its security modules.",
    "OpenSsl": "Install the package openssl.",
    "Git": "Install the package git.",
    "PythonWithZlib": "Use the package python3 of Debian or Ubuntu.",
}

# Ubuntu lets a process create a user namespace, but not use it. So this also mounts something.
TRY_NAMESPACES = """
import ctypes, os, pathlib
libc = ctypes.CDLL(None)
maps = {"setgroups": "deny", "uid_map": f"0 {os.geteuid()} 1", "gid_map": f"0 {os.getegid()} 1"}
new_user, new_mounts, new_pids = 0x10000000, 0x20000, 0x20000000
assert libc.unshare(new_user | new_mounts | new_pids) == 0
for name, text in maps.items():
    pathlib.Path("/proc/self", name).write_text(text)
assert libc.mount(b"tmpfs", b"/sys", b"tmpfs", 0, None) == 0
"""


def succeeds(command: Sequence[str | Path], timeout_s: float = 5, user: int | None = None) -> bool:
    nothing = subprocess.DEVNULL
    try:
        code = subprocess.call(
            command, stdin=nothing, stdout=nothing, stderr=nothing, timeout=timeout_s, user=user, group=user
        )
    except (OSError, subprocess.TimeoutExpired):
        return False
    return code == 0


def has_landlock() -> bool:
    create_ruleset, ask_for_version = 444, 1
    version: int = ctypes.CDLL(None).syscall(create_ruleset, None, 0, ask_for_version)
    return version >= 3


@dataclass
class Machine:
    target: Path
    python: str = sys.executable
    # Why each need is not met.
    missing: dict[str, str] = field(default_factory=dict)

    def look(self) -> None:
        """Takes seconds, and changes nothing."""
        if succeeds(["/usr/bin/python3", "-c", "import ctypes, sys, venv; assert sys.version_info >= (3, 9)"]):
            self.python = "/usr/bin/python3"
        try_namespaces = [self.python, "-Ic", TRY_NAMESPACES]
        if not succeeds(try_namespaces):
            self.missing["Namespaces"] = "user namespaces are forbidden"
        elif os.geteuid() == 0:
            can_read = all(succeeds(["test", "-r", path], user=NOBODY) for path in (Path.cwd(), self.target.parent))
            if not can_read or not succeeds(try_namespaces, user=NOBODY):
                self.missing["OrdinaryUser"] = "the user nobody cannot read this folder or create namespaces"
        if not has_landlock():
            self.missing["Landlock"] = "Landlock is not available"
        if not succeeds([*DOCKER, "info"], timeout_s=10):
            self.missing["Docker"] = "no Docker engine answers at /var/run/docker.sock"
        if not self.rabbitmq():
            self.missing["RabbitMq"] = "RabbitMQ is not installed"
        for need in ("OpenSsl", "Git"):
            if not shutil.which(need.lower()):
                self.missing[need] = f"{need.lower()} is not installed"
        if b"libz.so.1\0" not in Path(self.python).read_bytes():
            self.missing["PythonWithZlib"] = f"{self.python} does not link to zlib"

    def rabbitmq(self) -> Path | None:
        for folder in (SYSTEM_RABBITMQ, self.target / "rabbitmq/bin"):
            if (folder / "rabbitmq-server").exists():
                return folder
        return None

    def rabbitmq_installers(self) -> dict[str, list[str]]:
        installers = {}
        as_root = [] if os.geteuid() == 0 else ["sudo", "--non-interactive"]
        if succeeds([*as_root, "true"]):
            script = f". deploy/tests/install.sh; install_missing {SYSTEM_RABBITMQ}/rabbitmq-server=rabbitmq-server"
            installers["apt-get"] = [*as_root, "bash", "-c", script]
            installers["dnf"] = [*as_root, "dnf", "install", "--assumeyes", "rabbitmq-server"]
        flags = ["--yes", f"--prefix={self.target}/rabbitmq", "--override-channels", "--channel=conda-forge"]
        for conda in ("micromamba", "conda"):
            installers[conda] = [conda, "create", *flags, "rabbitmq-server=4.2"]
        return {name: command for name, command in installers.items() if shutil.which(name)}

    def prepare(self) -> None:
        """Gets RabbitMQ and the sandbox's image. This may take minutes, so it goes on beside the build."""
        if "RabbitMq" in self.missing:
            for name, command in self.rabbitmq_installers().items():
                print(f"Installing RabbitMQ with {name}.")
                if succeeds(command, timeout_s=600) and self.rabbitmq():
                    del self.missing["RabbitMq"]
                    break
                self.missing["RabbitMq"] = f"{name} could not install RabbitMQ"
        container = [*DOCKER, "run", "--rm", "--network=none", "--memory=64m", "--cpus=1", IMAGE, "true"]
        if "Docker" not in self.missing and not succeeds(container, timeout_s=300):
            self.missing["Docker"] = f"Docker cannot pull or run {IMAGE}"

    def sandbox(self) -> str:
        """The best sandbox that runs this machine's Python. Attacks name their own, and never run with `none`."""
        if "Namespaces" not in self.missing:
            return "namespace"
        return "none" if "Landlock" in self.missing else "process"

    def variables(self) -> dict[str, str]:
        """What crates/testing reads."""
        return {
            "TEST_MISSING": ",".join(self.missing),
            "TEST_SANDBOX": self.sandbox(),
            "TEST_PYTHON": self.python,
            "TEST_RABBITMQ": str(self.rabbitmq() or SYSTEM_RABBITMQ),
        }
