"""Lets a model attempt tasks.

An attempt has the likeliest ``answer``, and the bits per byte of the task's code after the ``true`` and after the
``shuffled`` outputs. Only the code counts, so that a model gains nothing by the words around it.
"""

from __future__ import annotations

import math
from typing import Any

import torch

from .chat import around_answer, encode
from .stored import Row

OPENING, CLOSING = "```python\n", "\n```"
# The most texts in a batch, and the most tokens with their padding: of prompts to answer, and of texts to read.
BATCH, WRITING_TOKENS, READING_TOKENS = 48, 6_000, 800


def batches(texts: list[list[int]], max_tokens: int) -> list[list[int]]:
    """The indices of texts, with those of similar lengths together."""
    result: list[list[int]] = []
    for at in sorted(range(len(texts)), key=lambda at: len(texts[at])):
        if not result or len(result[-1]) == BATCH or (len(result[-1]) + 1) * len(texts[at]) > max_tokens:
            result.append([])
        result[-1].append(at)
    return result


def block(written: str) -> str:
    """The answer, without what the model has written after its code."""
    code, closing, _ = written.partition(CLOSING)
    return OPENING + code + closing


class CodeExaminer:
    """Opens a block of code for the model. Otherwise an untrained one often uses up its tokens with explanations."""

    def __init__(self, model: Any, tokenizer: Any, max_tokens: int) -> None:
        self.model, self.tokenizer = model, tokenizer
        self.opening = encode(OPENING, tokenizer)
        self.max_tokens = max(1, max_tokens - len(self.opening))

    def tokens(self, prompt: str) -> list[int]:
        before, _ = around_answer(prompt, self.tokenizer)
        return encode(before, self.tokenizer) + self.opening

    def padded(self, texts: list[list[int]]) -> Any:
        batch = self.tokenizer.pad([{"input_ids": text} for text in texts], padding_side="left", return_tensors="pt")
        return batch.to(self.model.device)

    def answers(self, prompts: list[str], is_sampled: bool = False) -> list[str]:
        """The likeliest answers, or random ones as GRPO draws them."""
        # Some models set a repetition penalty by default, which would change the greedy answer.
        settings: Row = {"do_sample": is_sampled, "repetition_penalty": 1.0, "use_cache": True}
        settings.update(max_new_tokens=self.max_tokens, stop_strings=CLOSING, tokenizer=self.tokenizer)
        if is_sampled:
            settings.update(temperature=1.0, top_k=0, top_p=1.0)
        texts = [self.tokens(prompt) for prompt in prompts]
        answers: dict[int, str] = {}
        for own in batches(texts, WRITING_TOKENS):
            batch = self.padded([texts[at] for at in own])
            written = self.model.generate(**batch, **settings)[:, batch["input_ids"].shape[1] :]
            answers.update(zip(own, self.tokenizer.batch_decode(written, skip_special_tokens=True)))
        return [block(answers[at]) for at in range(len(prompts))]

    def nats(self, prompts: list[str], codes: list[list[int]]) -> list[float]:
        """The summed loss of each code after its prompt."""
        texts = [self.tokens(prompt) + code[:-1] for prompt, code in zip(prompts, codes)]
        sums = [0.0] * len(texts)
        for own in batches(texts, READING_TOKENS):
            batch = self.padded([texts[at] for at in own])
            positions = (batch["attention_mask"].cumsum(1) - 1).clamp(min=0)
            longest = max(len(codes[at]) for at in own)
            with torch.no_grad():
                output = self.model(**batch, position_ids=positions, logits_to_keep=longest, use_cache=False)
            for at, logits in zip(own, output.logits):
                code = torch.tensor(codes[at], device=logits.device)
                sums[at] = float(torch.nn.functional.cross_entropy(logits[-len(code) :].float(), code, reduction="sum"))
        return sums

    def attempts(self, tasks: list[Row]) -> list[Row]:
        """What a task has no code or no control for is missing. ``loss`` is ``true`` in nats per token."""
        attempts: list[Row] = [{"answer": answer} for answer in self.answers([task["prompt"] for task in tasks])]
        for name, column in [("true", "prompt"), ("shuffled", "control_prompt")]:
            known = [at for at, task in enumerate(tasks) if task["code"] and task[column]]
            codes = [encode(tasks[at]["code"], self.tokenizer) for at in known]
            for at, code, nats in zip(known, codes, self.nats([tasks[at][column] for at in known], codes)):
                attempts[at][name] = nats / math.log(2) / len(tasks[at]["code"].encode())
                attempts[at].setdefault("loss", nats / len(code))
        return attempts
