"""All that needs a network: counting tokens, training, and answering."""

from __future__ import annotations

import math
from argparse import Namespace
from functools import cache
from pathlib import Path
from typing import Any

import torch
from transformers import AutoTokenizer, DataCollatorForSeq2Seq, Trainer, TrainingArguments

from .._recipe import training
from .._recipe.data import Row, conversation
from . import attempts, packing

# The samples in a step, without ``--batch``.
BATCH = 8
# The steps between two checkpoints. They take about three minutes on a core.
SAVE_STEPS = 20


@cache
def tokenizer_of(model: str) -> Any:
    return AutoTokenizer.from_pretrained(model)


def labelled(tokenizer: Any, prompt: str, answer: str) -> Row:
    """The tokens of a lesson. Only those of the answer are learnt."""
    question = conversation(prompt, tokenizer)
    asked = tokenizer.apply_chat_template(question, add_generation_prompt=True)["input_ids"]
    tokens = tokenizer.apply_chat_template([*question, {"role": "assistant", "content": answer}])["input_ids"]
    start = packing.common_start(asked, tokens)
    return {"input_ids": tokens, "labels": [packing.NO_LABEL] * start + tokens[start:]}


class NetworkLearner:
    def __init__(self, options: Namespace) -> None:
        self.options = options

    def count(self, text: str) -> int:
        return len(tokenizer_of(self.options.model)(text, add_special_tokens=False)["input_ids"])

    def train(self, lessons: list[tuple[str, str]], seed: int, folder: Path) -> list[float]:
        model, tokenizer = training.load(self.options.model)
        batch = self.options.batch or BATCH
        rows = [labelled(tokenizer, *lesson) for lesson in lessons]
        steps = math.ceil(len(rows) / batch)

        def after_step(step: int, logs: Row) -> None:
            if step % 10 == 0:
                print(f"{folder.name}: step {step} of {steps}, loss {logs['loss']:.3f}", flush=True)

        schedule = {**training.schedule(model, len(rows), batch, self.options.rate), "save_steps": SAVE_STEPS}
        print(f"{folder.name}: {len(rows)} samples, {steps} steps, --rate {schedule['learning_rate']:.2g}", flush=True)
        collate = packing.collate if packing.enable(model) else DataCollatorForSeq2Seq(tokenizer)
        settings = TrainingArguments(str(folder), seed=seed, **schedule)
        trainer = Trainer(model, settings, collate, rows, processing_class=tokenizer)
        return [step["loss"] for step in training.train(trainer, folder, after_step)]

    def attempts(self, model: str, tasks: list[Row]) -> list[Row]:
        # A right answer may be longer than the true one.
        examiner = attempts.CodeExaminer(*training.load(model), self.options.max_tokens * 3 // 2)
        # With the penalty that some models bring along, an answer would not be the likeliest one.
        examiner.model.generation_config.repetition_penalty = 1.0
        attempt = attempts.packed if packing.enable(examiner.model) else attempts.padded
        with torch.inference_mode():
            return attempt(examiner, tasks)
