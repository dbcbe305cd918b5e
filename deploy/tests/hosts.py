"""Checks what meets a user's host before the program does: the checkout, make, pip, and the job script for Slurm."""

import os
import re
import shutil
import signal
import subprocess
import sys
import tarfile
import tempfile
import unittest
from contextlib import suppress
from pathlib import Path, PureWindowsPath

ROOT = Path(__file__).resolve().parents[2]
TRACKED = subprocess.check_output(["git", "ls-files", "-z"], cwd=ROOT, text=True).split("\0")[:-1]
# `run` lasts until its time is up. `status` shows the count in the file `done`.
PROGRAM = """
if [ "$1" = status ]; then printf '{"parts": [{"outcomes": %s}]}' "$(cat done)"; exit; fi
until [ -s arguments ]; do sleep 0.05; done
while kill -USR1 $PPID; do sleep 1; done
"""


class Hosts(unittest.TestCase):
    def setUp(self):
        self.folder = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.folder)
        self.variables = {**os.environ, "PATH": f"{self.folder}:{os.environ['PATH']}"}

    def script(self, name, text):
        (self.folder / name).write_text(f"#!/bin/sh\n{text}\n")
        (self.folder / name).chmod(0o755)

    def test_windows_can_check_out_every_file(self):
        for path in TRACKED:
            for name in path.split("/"):
                self.assertFalse(PureWindowsPath(name).is_reserved() or re.search(r'[<>:"\\|?*]|[. ]$', name), path)

    def test_compose_mounts_only_the_provisioning_folders_that_we_have(self):
        mounts = re.findall(r":/etc/grafana/provisioning/?([^:]*):", (ROOT / "deploy/compose.yaml").read_text())
        self.assertEqual(sorted(mounts), sorted(os.listdir(ROOT / "deploy/grafana/provisioning")))

    def test_other_systems_are_told_what_to_do(self):
        self.script("uname", "echo Darwin")
        backend = "import sys; sys.platform = 'win32'; sys.path.append('python/backend'); import linux_only"
        for command in (["make", "demo"], ["make", "OS=Windows_NT", "fleet"], [sys.executable, "-Bc", backend]):
            done = subprocess.run(command, cwd=ROOT, env=self.variables, capture_output=True, text=True)
            self.assertNotEqual(done.returncode, 0)
            self.assertIn("WSL 2", done.stderr)
        subprocess.run(["make", "--dry-run", "fleet"], cwd=ROOT, env=self.variables, check=True, capture_output=True)

    def test_the_source_distribution_has_what_the_build_reads(self):
        maturin = Path(sys.executable).with_name("maturin")
        subprocess.run([maturin, "sdist", "--out", self.folder], cwd=ROOT, check=True, capture_output=True)
        with tarfile.open(next(self.folder.glob("*.tar.gz"))) as archive:
            packed = {name.partition("/")[2] for name in archive.getnames()}
        # The images are built from what .dockerignore lets through.
        read = (*re.findall(r"^!(.*)", (ROOT / ".dockerignore").read_text(), re.M), "python")
        needed = {path for path in TRACKED if path.startswith(read) and not re.search(r"/tests/|ruff.toml", path)}
        self.assertEqual(needed - packed, set())

    def test_a_job_quotes_for_its_server_and_requeues_only_while_it_advances(self):
        self.script("case2code", PROGRAM)
        self.script("server", 'echo "$1" >arguments; exec sleep 600')
        self.script("scontrol", "true")
        self.variables.update(SLURM_ARRAY_JOB_ID="7", SLURM_ARRAY_TASK_ID="0", SERVER="""server '{"a": 1}'""")
        codes = []
        for done in (1, 2, 3, 3, 3, 3):
            (self.folder / "done").write_text(str(done))
            command = ["bash", ROOT / "deploy/slurm/job.sh", "--out=OUT"]
            job = subprocess.Popen(command, cwd=self.folder, env=self.variables, start_new_session=True)
            codes.append(job.wait())
            with suppress(ProcessLookupError):
                os.killpg(job.pid, signal.SIGKILL)
        self.assertEqual(codes, [0, 0, 0, 0, 0, 3])
        self.assertEqual((self.folder / "arguments").read_text(), '{"a": 1}\n')


unittest.main()
