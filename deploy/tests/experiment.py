"""Tests the parts of `recipe --data` that need a network, with a tiny one."""

import json
import signal
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import case2code
import torch
from case2code._experiment import attempts, exams, learner, packing, report, samples
from case2code._recipe import training
from tiny_model import make_tiny_model
from transformers import AutoConfig, AutoModelForCausalLM, AutoTokenizer, DataCollatorForSeq2Seq

SIZES = {"hidden_size": 32, "intermediate_size": 64, "num_hidden_layers": 2, "vocab_size": 1000}
HEADS = {"num_attention_heads": 4, "num_key_value_heads": 2, "head_dim": 8}


class Report(unittest.TestCase):
    def test_a_difference_that_is_rounded_to_zero_has_no_sign(self):
        printed = [report.number(value, "+.3f") for value in (-0.002, -0.0002, 0.0002, 0.002)]
        self.assertEqual(printed, ["-0.002", "0.000", "0.000", "+0.002"])


class Network(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.data = Path(case2code.vary(n=40, size="small", out=cls.folder / "data"))
        with samples.opened(cls.data, cls.folder) as dataset:
            cls.rows = samples.hold_out(dataset, samples.Limits(len, 9999, 9999), 7)["rows"]
        cls.model = cls.folder / "tiny"
        torch.manual_seed(0)
        make_tiny_model(cls.model, [row["prompt"] + row["completion"] for row in cls.rows])
        cls.tokenizer = AutoTokenizer.from_pretrained(cls.model)
        cls.lessons = [learner.labelled(cls.tokenizer, row["prompt"], row["completion"]) for row in cls.rows]

    def networks(self):
        for name in packing.ARCHITECTURES:
            # With large weights, every earlier token matters.
            config = AutoConfig.for_model(name, initializer_range=0.3, eos_token_id=0, **SIZES, **HEADS)
            yield AutoModelForCausalLM.from_config(config)

    def test_packed_lessons_give_the_gradients_of_padded_ones(self):
        for model in self.networks():
            padded = model(**DataCollatorForSeq2Seq(self.tokenizer)(self.lessons)).loss
            self.assertTrue(packing.enable(model))
            packed = model(**packing.collate(self.lessons)).loss
            gradients = [torch.autograd.grad(loss, list(model.parameters())) for loss in (padded, packed)]
            torch.testing.assert_close(*gradients, atol=1e-4, rtol=1e-3)

    def half_trained(self):
        """Its answers begin like the true ones."""
        model, _ = training.load(self.model)
        optimizer = torch.optim.Adam(model.parameters(), lr=0.01)
        for _ in range(60):
            model(**DataCollatorForSeq2Seq(self.tokenizer)(self.lessons[:2])).loss.backward()
            optimizer.step()
            optimizer.zero_grad()
        return model

    def test_packed_attempts_equal_padded_ones(self):
        tasks = exams.of_samples(self.rows)["tasks"]
        for model in [*self.networks(), self.half_trained()]:
            examiner = attempts.CodeExaminer(model, self.tokenizer, 40)
            with torch.inference_mode(), mock.patch.object(attempts, "CACHE_BYTES", 200_000):
                expected = attempts.padded(examiner, tasks)
                self.assertTrue(packing.enable(model))
                found = attempts.packed(examiner, tasks)
            for one, other in zip(expected, found, strict=True):
                self.assertEqual(one.pop("answer"), other.pop("answer"))
                torch.testing.assert_close(one, other, atol=1e-4, rtol=1e-4)

    def command(self, out):
        flags = ["--model", self.model, "--data", self.data, "--out", self.folder / out]
        sizes = ["--tokens=150000", "--batch=2", "--max-prompt=999", "--max-tokens=200", "--tasks=2"]
        return [sys.executable, "-m", "case2code.recipe", *flags, *sizes]

    def test_a_killed_training_goes_on_from_its_checkpoint_to_the_same_scores(self):
        subprocess.run(self.command("whole"), check=True, stdout=subprocess.DEVNULL)
        with subprocess.Popen(self.command("killed"), stdout=subprocess.PIPE, text=True) as process:
            name = next(line.partition(":")[0] for line in process.stdout if ": step 30 of" in line)
            process.kill()
        self.assertEqual(process.returncode, -signal.SIGKILL)
        printed = subprocess.check_output(self.command("killed"), text=True)
        self.assertNotIn(f"{name}: step 10 of", printed)
        self.assertIn("Draw no conclusion", printed)
        whole, killed = (json.loads((self.folder / it / "scores.json").read_text()) for it in ("whole", "killed"))
        self.assertEqual(killed["sets"], whole["sets"])
        self.assertTrue((self.folder / "killed" / "scores.png").stat().st_size)


if __name__ == "__main__":
    unittest.main()
