"""The package on a machine with several Pythons or several GPUs."""

import json
import os
import platform
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import case2code
from case2code._recipe import workers


class Hosts(unittest.TestCase):
    def test_programs_run_in_the_python_of_the_package(self):
        without_python = {"PATH": str(Path(case2code.program()).parent)}
        source = "def double(x: int):\n    return 2 * x\n"
        with tempfile.TemporaryDirectory() as folder, mock.patch.dict(os.environ, without_python):
            out = case2code.run(source, out=folder, writer="builtin")
            identity = json.loads((out / "run.json").read_text())["identity"]
        self.assertEqual(identity["python"], platform.python_version())

    def test_a_trainer_sees_one_gpu(self):
        with mock.patch.dict(os.environ, CUDA_VISIBLE_DEVICES="2,3"):
            workers.run([], has_gpu=True)
            self.assertEqual(os.environ["CUDA_VISIBLE_DEVICES"], "2")
