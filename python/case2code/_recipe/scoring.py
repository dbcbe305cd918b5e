"""Lets a model answer, and scores the answers."""

from __future__ import annotations

import statistics
import tempfile
from pathlib import Path
from typing import Any

import torch

from ..rewards import COLUMNS, held_out_tests
from .data import Row, conversation, read_test_set
from .scorer import evaluate, write_rows

# So many answers are written at once, to prompts of so many tokens with their padding.
BATCH, BATCH_TOKENS = 24, 6_000


def rewards_of(rows: list[Row], answers: list[str]) -> list[float]:
    rewards = held_out_tests(completions=answers, **{name: [row.get(name) for row in rows] for name in COLUMNS})
    known = [reward for reward in rewards if reward is not None]
    if len(known) < len(rewards):
        raise RuntimeError("no server has scored the answers; the same command tries again")
    return known


def batches(lengths: list[int]) -> list[list[int]]:
    """The indices of prompts, with those of similar lengths together."""
    result: list[list[int]] = []
    for at in sorted(range(len(lengths)), key=lengths.__getitem__):
        if not result or len(result[-1]) == BATCH or (len(result[-1]) + 1) * lengths[at] > BATCH_TOKENS:
            result.append([])
        result[-1].append(at)
    return result


class Examiner:
    """Asks one model."""

    def __init__(self, model: Any, tokenizer: Any, max_tokens: int) -> None:
        self.model, self.tokenizer, self.max_tokens = model, tokenizer, max_tokens

    def tokens(self, prompt: str) -> list[int]:
        messages = conversation(prompt, self.tokenizer)
        return list(self.tokenizer.apply_chat_template(messages, add_generation_prompt=True)["input_ids"])

    def answers(self, prompts: list[str], is_sampled: bool = False) -> list[str]:
        """The likeliest answers, or random ones as GRPO draws them."""
        self.model.eval()
        settings = {"temperature": 1.0, "top_k": 0, "top_p": 1.0} if is_sampled else {}
        tokens = [self.tokens(prompt) for prompt in prompts]
        answers: dict[int, str] = {}
        for own in batches([len(it) for it in tokens]):
            batch = self.tokenizer.pad([{"input_ids": tokens[at]} for at in own], padding_side="left")
            batch = batch.convert_to_tensors("pt").to(self.model.device)
            written = self.model.generate(
                **batch, max_new_tokens=self.max_tokens, do_sample=is_sampled, use_cache=True, **settings
            )
            texts = self.tokenizer.batch_decode(written[:, batch["input_ids"].shape[1] :], skip_special_tokens=True)
            answers.update(zip(own, texts))
        return [answers[at] for at in range(len(prompts))]

    def score(self, rows: list[Row]) -> Row:
        """The share of solved tasks. As in ``case2code benchmark``, it and its interval count functions."""
        answers = self.answers([row["prompt"] for row in rows])
        with tempfile.TemporaryDirectory() as folder:
            data = write_rows(Path(folder, "tasks.jsonl"), rows)
            return {**evaluate(data, rows, answers, Path(folder, "scores")), "answers": answers}

    def loss(self, rows: list[Row]) -> float:
        """The mean loss of a token in the true answers."""
        losses = []
        for row in rows:
            truth = self.tokenizer(row["completion"], add_special_tokens=False)["input_ids"]
            tokens = torch.tensor([self.tokens(row["prompt"]) + truth], device=self.model.device)
            with torch.no_grad():
                logits = self.model(tokens, logits_to_keep=len(truth) + 1).logits[0, :-1]
            losses.append(float(torch.nn.functional.cross_entropy(logits.float(), tokens[0, -len(truth) :])))
        return statistics.mean(losses)

    def groups(self, rows: list[Row], size: int) -> list[list[float]]:
        """The rewards of so many random answers to each task."""
        torch.manual_seed(0)
        repeated = [row for row in rows for _ in range(size)]
        rewards = rewards_of(repeated, self.answers([row["prompt"] for row in repeated], is_sampled=True))
        return [rewards[first : first + size] for first in range(0, len(rewards), size)]

    def test_set(self, file: Path, folder: Path) -> Row:
        """pass@1 on a test set in the published form. ``case2code eval`` writes its report to the folder."""
        items = read_test_set(file)
        answers = self.answers([item["prompt"] for item in items])
        return evaluate(file, items, answers, folder)
