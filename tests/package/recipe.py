"""Tests the parts of the recipe that need a network, with a tiny one."""

import json
import math
import signal
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import case2code
import torch
import trl
from case2code._recipe import attempts, exams, learner, network, samples
from safetensors.torch import load_file
from tiny_model import make_tiny_model
from transformers import AutoConfig, AutoModelForCausalLM, AutoTokenizer

WITH_LORA = "from case2code import recipe; from case2code._recipe import network; network.MAX_SMALL = 0; recipe.main()"


class Recipe(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.data = Path(case2code.vary(n=40, size="small", out=cls.folder / "data"))
        with samples.opened(cls.data, cls.folder) as dataset:
            cls.rows = samples.hold_out(dataset, samples.Limits(len, 9999, 9999), 7)["rows"]
        cls.tasks = exams.of_samples(cls.rows)["tasks"]
        cls.model = str(cls.folder / "tiny")
        torch.manual_seed(0)
        make_tiny_model(cls.model, [row["prompt"] + row["completion"] for row in cls.rows], with_tools=True)
        # With large weights, every earlier token matters.
        config = AutoConfig.from_pretrained(cls.model, num_hidden_layers=2, initializer_range=0.3)
        AutoModelForCausalLM.from_config(config).save_pretrained(cls.model)

    def test_a_model_is_scored_after_the_text_that_it_is_trained_after(self):
        tokenizer = AutoTokenizer.from_pretrained(self.model)
        for name in ["qwen2_5", "qwen3", "qwen3_5_think", "deepseek_r1_distill"]:
            tokenizer.chat_template = (Path(trl.__file__).parent / "chat_templates" / f"{name}.jinja").read_text()
            lesson = learner.labelled(tokenizer, "QUESTION", "```python\nCODE\n```")
            scored = tokenizer.decode(attempts.CodeExaminer(None, tokenizer, 96).tokens("QUESTION"))
            self.assertEqual(tokenizer.decode(lesson["input_ids"]).partition("CODE")[0], scored)
            self.assertEqual(scored.count("<think>"), scored.count("</think>"))
            learnt = tokenizer.decode([token for token in lesson["labels"] if token != learner.NO_LABEL])
            self.assertRegex(learnt, "^```python\nCODE\n```<.+>$")

    def test_a_batch_gives_each_task_the_answer_and_the_loss_that_it_gets_alone(self):
        model, tokenizer = network.load(self.model)
        examiner = attempts.CodeExaminer(model, tokenizer, 20)
        for task, attempt in zip(self.tasks, examiner.attempts(self.tasks), strict=True):
            prompt = torch.tensor([examiner.tokens(task["prompt"])])
            written = model.generate(prompt, max_new_tokens=examiner.max_tokens)[0, prompt.shape[1] :]
            self.assertEqual(attempt["answer"], attempts.block(tokenizer.decode(written, skip_special_tokens=True)))
            for name, column in [("true", "prompt"), ("shuffled", "control_prompt")]:
                asked, code = examiner.tokens(task[column]), tokenizer.encode(task["code"])
                labels = torch.tensor([[learner.NO_LABEL] * len(asked) + code])
                loss = model(torch.tensor([asked + code]), labels=labels).loss.item()
                self.assertAlmostEqual(attempt[name], loss * len(code) / math.log(2) / len(task["code"]), places=3)

    def test_lora_learns_in_both_precisions_and_stores_only_adapters_of_the_upper_layers(self):
        own = learner.Learner(self.model, lora=True, batch=2, max_tokens=4)
        lessons = [(self.rows[0]["prompt"], self.rows[0]["completion"])] * 50
        for dtype in (torch.float32, torch.bfloat16):
            folder = self.folder / str(dtype)
            with mock.patch.object(network, "has_bf16", return_value=dtype == torch.bfloat16):
                own.train(lessons, 0, folder)
                self.assertEqual(network.load(str(folder))[0].dtype, dtype)
                before, after = (own.attempts(model, self.tasks[:1])[0] for model in (self.model, str(folder)))
            self.assertLess(after["true"], 0.9 * before["true"])
            stored = [name for file in folder.rglob("*.safetensors") for name in load_file(file)]
            self.assertTrue(stored and all(".layers.1." in name and "lora_" in name for name in stored), stored)

    def command(self, out, *flags):
        common = ["--model", self.model, "--out", self.folder / out, "--batch=2", "--tasks=2"]
        return [sys.executable, "-c", WITH_LORA, *common, *flags]

    def scores(self, out):
        return json.loads((self.folder / out / "scores.json").read_text())

    def test_a_killed_training_goes_on_from_its_checkpoint_to_the_same_scores(self):
        flags = ["--data", self.data, "--tokens=60000", "--max-prompt=999", "--max-tokens=200"]
        subprocess.run(self.command("whole", *flags), check=True, stdout=subprocess.DEVNULL)
        with subprocess.Popen(self.command("killed", *flags), stdout=subprocess.PIPE, text=True) as process:
            name = next(line.partition(":")[0] for line in process.stdout if ": step 30 of" in line)
            process.kill()
        self.assertEqual(process.returncode, -signal.SIGKILL)
        printed = subprocess.check_output(self.command("killed", *flags), text=True)
        self.assertNotIn(f"{name}: step 10 of", printed)
        self.assertRegex(printed, "(?s)The whole trial takes.*LoRA.*Draw no conclusion")
        self.assertEqual(self.scores("killed")["sets"], self.scores("whole")["sets"])
        self.assertTrue((self.folder / "killed" / "scores.png").stat().st_size)

    def test_grpo_goes_on_from_an_adapter_and_a_folder_of_format_2_opens(self):
        command = self.command("variants", "--sft-steps=3", "--grpo-steps=1", "--max-tokens=8")
        subprocess.run(command, check=True, stdout=subprocess.DEVNULL)
        scores = self.scores("variants")
        self.assertEqual(list(scores["scores"]), ["before", "control", "sft", "grpo"])
        self.assertEqual([point["samples"] for point in scores["curves"]["sft"]], [2, 4])
        self.assertTrue(network.is_adapter(self.folder / "variants" / "grpo"))

        older = {name: scores[name] for name in ("settings", "scores", "samples", "curves", "groups", "test_set")}
        older["format"] = 2
        (self.folder / "variants" / "scores.json").write_text(json.dumps(older))
        self.assertIn("grpo: 0 of 2 held-out tasks solved", subprocess.check_output(command, text=True))
        self.assertEqual(self.scores("variants"), older)


if __name__ == "__main__":
    unittest.main()
