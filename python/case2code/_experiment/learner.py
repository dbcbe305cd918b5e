"""All that needs a network: counting tokens, training, and answering."""

from __future__ import annotations

import math
from argparse import Namespace
from functools import cache
from pathlib import Path
from typing import Any

import torch
from transformers import AutoTokenizer

from .._recipe import training
from .._recipe.data import Row, conversation
from .._recipe.scoring import Examiner

# The samples in a step, without ``--batch``.
BATCH = 8
OPENING = "```python\n"


@cache
def tokenizer_of(model: str) -> Any:
    return AutoTokenizer.from_pretrained(model)


def bits_per_byte(examiner: Examiner, prompt: str, code: str) -> float:
    """Only the code counts, so that a model gains nothing by the words around it."""
    opening, truth = examiner.tokenizer([OPENING, code], add_special_tokens=False)["input_ids"]
    tokens = torch.tensor([examiner.tokens(prompt) + opening + truth], device=examiner.model.device)
    with torch.no_grad():
        logits = examiner.model(tokens, logits_to_keep=len(truth) + 1).logits[0, :-1]
    nats = torch.nn.functional.cross_entropy(logits.float(), tokens[0, -len(truth) :], reduction="sum")
    return float(nats) / math.log(2) / len(code.encode())


class NetworkLearner:
    def __init__(self, options: Namespace) -> None:
        self.options = options

    def count(self, text: str) -> int:
        return len(tokenizer_of(self.options.model)(text, add_special_tokens=False)["input_ids"])

    def train(self, lessons: list[tuple[str, str]], seed: int, folder: Path) -> list[float]:
        model, tokenizer = training.load(self.options.model)
        batch = self.options.batch or BATCH
        rows = []
        for prompt, answer in lessons:
            completion = [{"role": "assistant", "content": answer}]
            rows.append({"prompt": conversation(prompt, tokenizer), "completion": completion})

        def after_step(step: int, logs: Row) -> None:
            if step % 10 == 0:
                steps = math.ceil(len(rows) / batch)
                print(f"{folder.name}: step {step} of {steps}, loss {logs['loss']:.3f}", flush=True)

        trainer = training.fine_tuner(model, tokenizer, rows, folder, batch, self.options.rate, seed)
        return [step["loss"] for step in training.train(trainer, folder, after_step)]

    def answers(self, model: str, prompts: list[str]) -> list[str]:
        return Examiner(*training.load(model), self.options.max_tokens).answers(prompts)

    def bits(self, model: str, pairs: list[tuple[str, str]]) -> list[float]:
        examiner = Examiner(*training.load(model), self.options.max_tokens)
        return [bits_per_byte(examiner, prompt, code) for prompt, code in pairs]
