"""Runs deploy/fleet against imitated engines, until it would start the containers."""

import base64
import hashlib
import json
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import yaml

ROOT = Path(__file__).resolve().parents[2]
DOCKER = """
import json, os, sys
from pathlib import Path

words, home = sys.argv[1:], Path(os.environ["HOME"])
facts = json.loads(os.environ["FACTS"])
with open(home / "calls", "a") as calls:
    print(json.dumps([words, dict(os.environ)]), file=calls)
image = home / words[-1].replace("/", "_")
if words[0] in ("info", "version") and "--format" in words:
    print(json.dumps(facts.get(words[-1].removeprefix("{{json .").removesuffix("}}"))))
elif words[-1] == "--short":
    print(facts.get("compose", "2.40.1"))
elif words[0] == "tag":
    source = home / words[1].replace("/", "_")
    image.write_text(source.read_text() if source.exists() else facts.get("build", "first"))
elif words[0] == "image":
    print(image.read_text())
elif "check" in words:
    sys.exit(facts.get("check"))
sys.exit("up" in words)
"""
# The scripts get only these programs. macOS has all of them.
TOOLS = "bash base64 basename cat chmod cksum cut dirname find grep head mkdir od readlink sed shasum tail tr".split()


class Engines(unittest.TestCase):
    def setUp(self):
        self.home = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.home)
        shutil.copytree(ROOT / "deploy", self.home / "deploy", ignore=shutil.ignore_patterns(".env"))
        self.bin = self.home / "bin"
        self.bin.mkdir()
        for tool in TOOLS:
            (self.bin / tool).symlink_to(shutil.which(tool))
        for name, text in {"docker": f"#!{sys.executable} -S{DOCKER}", "id": "#!/bin/sh\necho 1000"}.items():
            (self.bin / name).write_text(text)
            (self.bin / name).chmod(0o755)

    def fleet(self, facts=None, **variables):
        """Returns the variables that `up` gets, or None if the script has stopped before."""
        (self.home / "calls").write_text("")
        variables.update(PATH=str(self.bin), HOME=str(self.home), FACTS=json.dumps(facts or {}))
        done = subprocess.run(["deploy/fleet"], cwd=self.home, env=variables, capture_output=True, text=True)
        self.said = done.stdout + done.stderr
        self.calls = [json.loads(line) for line in (self.home / "calls").read_text().splitlines()]
        return next((variables for words, variables in self.calls if "up" in words), None)

    def targets_of(self, step):
        return [words[-1] for words, _ in self.calls if step in words]

    def test_an_unfit_engine_is_refused_before_the_build(self):
        for facts, variables, cause in [
            ({"DockerRootDir": "/var/snap/docker/common/var-lib-docker"}, {}, "snap"),
            ({"Host.BuildahVersion": "1.28.2"}, {}, "Podman"),
            ({"Server.Components": [{"Name": "Podman Engine"}]}, {}, "Podman"),
            ({"OSType": "windows"}, {}, "Linux containers"),
            ({}, {"DOCKER_HOST": "ssh://localhost"}, "remote"),
            ({"check": 70}, {}, "dev container"),
            ({"check": 71}, {}, "cannot read the corpus"),
            ({"check": 72}, {}, "cannot write"),
            ({"check": "no such runtime"}, {}, "no such runtime"),
        ]:
            self.assertIsNone(self.fleet(facts, **variables))
            self.assertIn(cause, self.said)
            self.assertEqual(self.targets_of("build"), [])

    def test_the_containers_suit_the_engine(self):
        for facts, name, value in [
            ({"SecurityOptions": ["name=rootless"]}, "OUTPUT_USER", "0:0"),
            ({"SecurityOptions": ["name=seccomp"]}, "OUTPUT_USER", None),
            ({"SecurityOptions": ["name=userns"]}, "OUTPUT_USERNS", "host"),
            ({"CPUCfsQuota": False}, "CPUS", "0"),
            ({"NCPU": 1}, "BROKER_CPUS", "1.0"),
        ]:
            self.assertEqual(self.fleet(facts).get(name), value, facts)

    def test_selinux_relabels_only_our_own_files_and_confines_the_sandboxes(self):
        services = yaml.safe_load((ROOT / "deploy/compose.yaml").read_text())["services"]
        self.assertNotIn("label=disable", services["sandbox"]["security_opt"])
        for service in services.values():
            for mount in service.get("volumes", []):
                self.assertEqual(mount.lower().endswith((",z", ":z")), mount.startswith("./"), mount)
                if mount.startswith("$"):
                    self.assertIn("label=disable", service["security_opt"])

    def test_sandboxes_get_memory_for_their_packages(self):
        self.assertEqual(self.fleet()["SANDBOX_MEMORY"], "800m")
        self.assertEqual(self.fleet(PACKAGES="numpy pandas")["SANDBOX_MEMORY"], "1312m")
        self.assertEqual(self.fleet(PACKAGES="numpy", SANDBOX_MEMORY="2g")["SANDBOX_MEMORY"], "2g")

    def test_only_compose_1_is_refused(self):
        self.assertIsNone(self.fleet({"compose": "1.29.2"}))
        self.assertIn("Compose 2 or newer", self.said)
        self.assertEqual(self.targets_of("run") + self.targets_of("build"), [])
        for version in "v2.26.1", "5.0.0", "10.1.0":
            self.assertTrue(self.fleet({"compose": version}), version)

    def test_an_older_installation_is_converted_and_keeps_no_orphans(self):
        self.fleet()
        settings = self.home / "deploy/.env"
        current = settings.read_text()
        settings.write_text(f"COMPOSE_FILE=compose.yaml:compose.standing.yaml\n{current}")
        self.fleet()
        self.assertEqual(settings.read_text(), current)
        self.assertEqual(self.targets_of("up"), ["--remove-orphans"])

    def test_a_run_keeps_its_images(self):
        tag = self.fleet(RUN="first")["TAG"]
        self.assertEqual(self.targets_of("build"), ["coordinator", "worker-llm", "sandbox"])
        (self.home / "output/first").mkdir()
        self.assertEqual(self.fleet(RUN="second")["TAG"], tag)
        edited = {"build": "edited"}
        self.assertNotEqual(self.fleet(edited, RUN="third")["TAG"], tag)
        self.assertEqual(self.fleet(edited, RUN="first")["TAG"], tag)
        self.assertEqual(self.targets_of("build") + self.targets_of("pull"), [])
        self.assertNotEqual(self.fleet(edited, RUN="first", PACKAGES="numpy")["TAG"], tag)
        self.assertTrue(self.targets_of("build"))

    def test_ready_images_are_pulled(self):
        self.assertTrue(self.fleet(IMAGE_REGISTRY="localhost/team/", TAG="1"))
        self.assertIn("localhost/team/worker-exec:1", self.targets_of("pull"))
        self.assertEqual(self.targets_of("build"), [])

    def test_a_link_to_the_corpus_is_followed(self):
        (self.home / "my code").mkdir()
        (self.home / "my code/a.py").touch()
        os.symlink("my code/a.py", self.home / "link.py")
        variables = self.fleet(CORPUS="~/link.py")
        self.assertEqual(variables["INPUT_DIR"], str(self.home.resolve() / "my code"))
        self.assertEqual(variables["INPUT"], "/input/a.py")

    def test_passwords_are_hashed_with_shasum(self):
        (self.home / "deploy/.env").write_text("BROKER_PASSWORD=secret\n")
        self.fleet()
        users = json.loads((self.home / "deploy/rabbitmq/definitions.json").read_text())["users"]
        salted = base64.b64decode(users[0]["password_hash"])
        self.assertEqual(salted[4:], hashlib.sha256(salted[:4] + b"secret").digest())

    def test_without_a_hash_nothing_is_written(self):
        (self.bin / "shasum").unlink()
        self.assertIsNone(self.fleet())
        self.assertFalse((self.home / "deploy/.env").exists())


unittest.main()
