"""All that a trial needs of a network: counting tokens, training, and answering."""

from __future__ import annotations

import math
import tempfile
import time
from collections.abc import Sequence
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from typing import Any

from transformers import AutoTokenizer, set_seed

from . import training
from .attempts import CodeExaminer
from .builtin_tasks import Reserved, UnreservedTasks
from .chat import around_answer, encode
from .stored import Row

NO_LABEL = -100
# A prompt and its answer.
Lesson = tuple[str, str]


@cache
def tokenizer_of(model: str) -> Any:
    return AutoTokenizer.from_pretrained(model)


def labelled(tokenizer: Any, prompt: str, answer: str) -> Row:
    """The tokens of a lesson. Only those of the answer are learnt."""
    before, after = around_answer(prompt, tokenizer)
    asked, answered = encode(before, tokenizer), encode(answer + after, tokenizer)
    return {"input_ids": asked + answered, "labels": [NO_LABEL] * len(asked) + answered}


@dataclass
class Learner:
    """``model`` is the untrained one, and ``batch`` the lessons in a step of fine-tuning."""

    model: str
    lora: bool
    batch: int
    max_tokens: int
    rate: float | None = None

    def count(self, text: str) -> int:
        """The number of tokens."""
        return len(encode(text, tokenizer_of(self.model)))

    def fine_tuner(self, lessons: list[Lesson], seed: int, folder: Path) -> Any:
        # A model and its control begin with the same adapter.
        set_seed(seed)
        model, tokenizer = training.load(self.model, self.lora)
        rows = [labelled(tokenizer, *lesson) for lesson in lessons]
        return training.fine_tuner(model, tokenizer, rows, folder, self.batch, self.rate, seed)

    def train(self, lessons: list[Lesson], seed: int, folder: Path, snapshots: Sequence[int] = ()) -> list[float]:
        """Saves the model in the folder, and in ``step-N`` after the steps of ``snapshots``. Returns the losses."""
        trainer = self.fine_tuner(lessons, seed, folder)
        steps, rate = math.ceil(len(lessons) / self.batch), trainer.args.learning_rate
        method = f"{'LoRA' if self.lora else 'full weights'} in {'bf16' if trainer.args.bf16 else 'float32'}"
        print(f"{folder.name}: {len(lessons)} samples, {steps} steps, {method}, --rate {rate:.2g}", flush=True)

        def after_step(step: int, logs: Row) -> None:
            if step % 10 == 0:
                print(f"{folder.name}: step {step} of {steps}, loss {logs['loss']:.3f}", flush=True)
            if step in snapshots:
                trainer.save_model(str(folder / f"step-{step}"))

        return [step["loss"] for step in training.train(trainer, folder, after_step)]

    def seconds_per_lesson(self, lessons: list[Lesson], work: Path) -> float:
        """Trains two steps on the same lessons, and times the second."""
        spread = [lessons[at * len(lessons) // self.batch] for at in range(self.batch)]
        ends: list[float] = []
        with tempfile.TemporaryDirectory(dir=work) as folder:
            trainer = self.fine_tuner(spread, 0, Path(folder))
            trainer.args.num_train_epochs = 2
            training.train(trainer, Path(folder), lambda *_: ends.append(time.monotonic()))
        return (ends[1] - ends[0]) / self.batch

    def reinforce(self, start: str, reserved: Reserved, state: Path, folder: Path, steps: int, batch: int) -> list[Row]:
        """Trains the model ``start`` with GRPO, with the curriculum in ``state``. Returns the figures of each step."""

        def after_step(step: int, logs: Row) -> None:
            print(f"grpo: step {step} of {steps}, mean reward {logs['reward']:.2f}", flush=True)

        model, tokenizer = training.load(start, self.lora)
        tasks = UnreservedTasks(str(state), reserved, tokenizer)
        trainer = training.reinforcer(model, tasks, folder, steps, batch, self.max_tokens)
        return training.train(trainer, folder, after_step)

    def attempts(self, model: str, tasks: list[Row]) -> list[Row]:
        # A right answer may be longer than the true one.
        return CodeExaminer(*training.load(model, self.lora), self.max_tokens * 3 // 2).attempts(tasks)

    def random_answers(self, model: str, prompts: list[str]) -> list[str]:
        set_seed(0)
        return CodeExaminer(*training.load(model, self.lora), self.max_tokens).answers(prompts, is_sampled=True)
