"""Options take their natural values, and errors carry their reasons."""

import contextlib
import io
import json
import pickle
import subprocess
import tempfile
import unittest
from pathlib import Path

import case2code

SOURCE = """import math
def reduced(a: int, b: int):
    return (a + b) // math.gcd(a, b, 12)
def other(n: int):
    return n * 3 + n % 4
"""


class Options(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)

    def run_with(self, *inputs, **options):
        with contextlib.redirect_stderr(io.StringIO()) as said:
            case2code.run(*inputs, out=self.folder / "out", **options)
        return said.getvalue()

    def test_filtered_records_run_with_natural_values(self):
        settings = self.folder / "settings.toml"
        settings.write_text("chat = true\nstability = false\n[extra_body]\ntop_k = 20\n")
        kept = (function for function in case2code.collect(SOURCE) if "math" in function["context"])
        self.run_with(kept, writer="builtin", mutants=False, shown=(4, 6), chat=False, config=settings)
        run = json.loads((self.folder / "out/run.json").read_text())
        values = [run["identity"][name] for name in ("mutants", "shown", "chat", "stability")]
        self.assertEqual(values, [0, "4..6", False, False])
        self.assertEqual((run["counts"]["items"], run["counts"]["samples"]), (1, 1))

    def test_what_cannot_act_gives_a_warning(self):
        reviewer = {"model": "big one", "price": (2, 8), "extra_body": {"top_k": 20}}
        said = self.run_with(SOURCE, dry_run=True, price=(1, 4), review=False, reviewer=reviewer)
        self.assertIn("--reviewer has no effect with --review off", said)

    def test_an_error_carries_its_reason(self):
        misspelt = ({"chatt": True}, "`chat`"), ({"frugl": False}, "`frugal`"), ({"sed": 1}, "--seed")
        for options, reason in ({"shown": (1, 2)}, "at least 3"), *misspelt:
            with self.assertRaises(subprocess.CalledProcessError) as caught:
                self.run_with(SOURCE, **options)
            self.assertIn(reason, str(pickle.loads(pickle.dumps(caught.exception))))
        with self.assertRaisesRegex(case2code.CommandError, "No such file"):
            list(case2code.collect("corpsu"))

    def test_copied_prompts_keep_their_edits(self):
        template = case2code.copy_prompts(self.folder) / "judge.jinja"
        self.assertIn("{{ program }}", template.read_text())
        template.write_text("mine")
        case2code.copy_prompts(self.folder)
        self.assertEqual(template.read_text(), "mine")
