"""Lets a model attempt tasks.

An attempt has the likeliest ``answer``, and the bits per byte of the task's code after the ``true`` and after the
``shuffled`` outputs. Only the code counts, so that a model gains nothing by the words around it.
"""

from __future__ import annotations

import math
from typing import Any

import torch

from .._recipe.data import Row
from .._recipe.scoring import Examiner
from .packing import Text, advance, common_start

OPENING, CLOSING = "```python\n", "\n```"
# So many prompts are read at once.
READ_AT_ONCE = 3
# Answers are written at once until their keys and values take so many bytes.
CACHE_BYTES = 1 << 30


class CodeExaminer(Examiner):
    """Opens a block of code for the model. Otherwise an untrained one often uses up its tokens with explanations."""

    def __init__(self, model: Any, tokenizer: Any, max_tokens: int) -> None:
        self.opening: list[int] = tokenizer(OPENING, add_special_tokens=False)["input_ids"]
        super().__init__(model, tokenizer, max(1, max_tokens - len(self.opening)))

    def tokens(self, prompt: str) -> list[int]:
        return super().tokens(prompt) + self.opening


class Encoded:
    """The tokens of a task."""

    def __init__(self, examiner: CodeExaminer, task: Row) -> None:
        self.code = examiner.tokenizer(task["code"], add_special_tokens=False)["input_ids"]
        self.prompt = examiner.tokens(task["prompt"])
        self.shuffled = examiner.tokens(task["control_prompt"] or task["prompt"])
        self.truth = self.code[:-1]
        self.size = len(task["code"].encode())

    def bits(self, logits: Any) -> float:
        """The logits are those after the prompt and after each token of ``truth``."""
        code = torch.tensor(self.code, device=logits.device)
        nats = torch.nn.functional.cross_entropy(logits.float(), code, reduction="sum")
        return float(nats) / math.log(2) / self.size


def block(written: str) -> str:
    """The answer, without what the model has written after its code."""
    code, closing, _ = written.partition(CLOSING)
    return OPENING + code + closing


def padded(examiner: CodeExaminer, tasks: list[Row]) -> list[Row]:
    """Works with every model."""
    answers = examiner.answers([task["prompt"] for task in tasks])
    attempts: list[Row] = [{"answer": block(answer)} for answer in answers]
    for attempt, task in zip(attempts, tasks):
        encoded = Encoded(examiner, task)
        for name, prompt in [("true", encoded.prompt), ("shuffled", encoded.shuffled)]:
            tokens = torch.tensor([prompt + encoded.truth], device=examiner.model.device)
            attempt[name] = encoded.bits(examiner.model(tokens, logits_to_keep=len(encoded.code)).logits[0])
    return attempts


def read(examiner: CodeExaminer, tasks: list[Encoded]) -> list[tuple[Row, Text, int]]:
    """For each task: its bits, a text with the start of the model's answer, and the length of the prompt."""
    texts = []
    for task in tasks:
        capacity = max(len(task.prompt), len(task.shuffled)) + max(len(task.truth), examiner.max_tokens)
        texts.append(Text(task.prompt + task.truth, capacity))
    after_true = advance(examiner.model, texts, [len(task.code) for task in tasks])
    others = [text.branch(task.shuffled) for text, task in zip(texts, tasks)]
    for other, task in zip(others, tasks):
        other.tokens = task.shuffled + task.truth
    after_shuffled = advance(examiner.model, others, [len(task.code) for task in tasks])
    begun = []
    for task, text, true, shuffled in zip(tasks, texts, after_true, after_shuffled):
        # Up to its first difference from the truth, the answer is already computed.
        likeliest = true.argmax(-1).tolist()[: examiner.max_tokens]
        answer = likeliest[: common_start(likeliest, task.truth) + 1]
        bits = {"true": task.bits(true), "shuffled": task.bits(shuffled)}
        begun.append((bits, text.branch(task.prompt + answer), len(task.prompt)))
    return begun


def packed(examiner: CodeExaminer, tasks: list[Row]) -> list[Row]:
    """Gives the same as ``padded`` in less time, after ``packing.enable``."""
    ends = examiner.model.generation_config.eos_token_id
    ends = ends if isinstance(ends, list) else [ends]
    attempts: list[Row] = []
    writing: list[tuple[Row, Text, int]] = []
    while writing or len(attempts) < len(tasks):
        texts = [text for _, text, _ in writing]
        used = sum(stored.nbytes for text in texts for stored in text.cache.values())
        waiting = tasks[len(attempts) : len(attempts) + READ_AT_ONCE]
        if waiting and used < CACHE_BYTES:
            begun = read(examiner, [Encoded(examiner, task) for task in waiting])
            attempts += [attempt for attempt, _, _ in begun]
            writing += begun
        else:
            for text, logits in zip(texts, advance(examiner.model, texts, [1] * len(texts))):
                text.tokens.append(int(logits.argmax()))
        for attempt, text, start in writing:
            answer = examiner.tokenizer.decode(text.tokens[start:], skip_special_tokens=True)
            if text.tokens[-1] in ends or len(text.tokens) - start == examiner.max_tokens or CLOSING in answer:
                attempt["answer"] = block(answer)
        writing = [(attempt, text, start) for attempt, text, start in writing if "answer" not in attempt]
    return attempts
