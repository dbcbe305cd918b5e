"""Trains a model on the starter set, and scores it on the held-out functions before and after.

    python -m case2code.recipe --model Qwen/Qwen2.5-Coder-1.5B-Instruct --out TRIAL

It first fine-tunes on the answers of some variants, so that a small model earns rewards at all. Then it trains with
GRPO on tasks whose difficulty follows the model. The same command goes on after the last finished stage. It needs TRL.
"""

from __future__ import annotations

import argparse
import gc
import json
import subprocess
from collections.abc import Callable
from pathlib import Path
from typing import Any

import torch
from transformers import AutoModelForCausalLM, AutoTokenizer
from trl import GRPOConfig, GRPOTrainer, SFTConfig, SFTTrainer

from . import load, program, vary
from .adaptive import AdaptiveTasks
from .rewards import COLUMNS, held_out_tests

Row = dict[str, Any]
HAS_GPU = torch.cuda.is_available()
# Settings of both trainers.
COMMON = {"use_cpu": not HAS_GPU, "bf16": HAS_GPU and torch.cuda.is_bf16_supported(), "report_to": "none"}
COMMON.update(save_strategy="no", logging_steps=1, per_device_train_batch_size=1)


def benchmark_tasks(out: Path, count: int) -> list[Row]:
    """So many tasks of the benchmark, evenly from all its functions and numbers of rules."""
    file = out / "baselines" / "tasks.jsonl"
    if not file.exists():
        subprocess.run([program(), "benchmark", "--out", str(file.parent)], check=True)
    tasks = [json.loads(line) for line in file.read_text().splitlines()]
    # Each function has five tasks in a row.
    order = sorted(range(len(tasks)), key=lambda at: ((at - at // 5) % 5, at))
    return [tasks[at] for at in order[:count]]


def score(name: str, tasks: list[Row], max_tokens: int) -> Row:
    """The number of solved tasks, and the loss on the true answers, which shows smaller changes."""
    tokenizer, model = AutoTokenizer.from_pretrained(name), AutoModelForCausalLM.from_pretrained(name)
    model = (model.to("cuda") if HAS_GPU else model.float()).requires_grad_(False)
    answers, losses = [], []
    for task in tasks:
        question = [{"role": "user", "content": task["prompt"].rstrip()}]
        prompt = tokenizer.apply_chat_template(question, add_generation_prompt=True, return_tensors="pt")
        prompt = prompt.to(model.device)
        length = prompt["input_ids"].shape[1]
        generated = model.generate(**prompt, max_new_tokens=max_tokens, do_sample=False)
        answers.append(tokenizer.decode(generated[0, length:]))
        truth = tokenizer(task["completion"], add_special_tokens=False, return_tensors="pt")["input_ids"]
        truth = truth.to(model.device)
        logits = model(torch.cat([prompt["input_ids"], truth], dim=1), logits_to_keep=truth.shape[1] + 1).logits
        losses.append(torch.nn.functional.cross_entropy(logits[0, :-1].float(), truth[0]).item())
    rewards = held_out_tests(completions=answers, **{it: [task.get(it) for task in tasks] for it in COLUMNS})
    known = [reward for reward in rewards if reward is not None]
    return {"solved": int(sum(known)), "tasks": len(known), "loss": sum(losses) / len(losses), "answers": answers}


def fine_tune(model: str, folder: Path, options: argparse.Namespace) -> None:
    samples = load(vary(n=options.sft_steps * options.batch, chat=True, out=options.out / "samples"))
    settings = SFTConfig(
        str(folder), max_length=None, num_train_epochs=1, learning_rate=5e-5, gradient_accumulation_steps=options.batch,
        **COMMON,
    )  # fmt: skip
    trainer = SFTTrainer(model, train_dataset=samples.select_columns(["prompt", "completion"]), args=settings)
    trainer.train()
    trainer.save_model()


def reinforce(model: str, folder: Path, options: argparse.Namespace) -> None:
    tasks = AdaptiveTasks(options.out / "curriculum.json")
    settings = GRPOConfig(
        str(folder), max_steps=options.grpo_steps, max_completion_length=options.max_tokens,
        num_generations=min(8, options.batch), gradient_accumulation_steps=options.batch, **COMMON,
    )  # fmt: skip
    trainer = GRPOTrainer(model, reward_funcs=tasks.reward, train_dataset=tasks.dataset, args=settings)
    trainer.train()
    trainer.save_model()


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--model", required=True, help="a model with a chat template: its name on the Hub, or a folder")
    parser.add_argument("--out", required=True, type=Path, help="folder for the models and scores.json")
    parser.add_argument("--sft-steps", type=int, default=100, help="0 leaves the stage out (default: 100)")
    parser.add_argument("--grpo-steps", type=int, default=200, help="0 leaves the stage out (default: 200)")
    parser.add_argument("--batch", type=int, default=16, choices=[2, 4, 8, 16, 32, 64], help="answers in a step")
    parser.add_argument("--max-tokens", type=int, default=1024, help="longest answer (default: 1024)")
    parser.add_argument("--tasks", type=int, default=200, help="held-out tasks to score on (default: all 200)")
    options = parser.parse_args()
    if min(options.tasks, options.max_tokens) < 1 or min(options.sft_steps, options.grpo_steps) < 0:
        parser.error("--tasks and --max-tokens must be at least 1, and the steps at least 0")
    return options


def main() -> None:
    options = parse_options()
    options.out.mkdir(parents=True, exist_ok=True)
    file, settings = options.out / "scores.json", {**vars(options), "out": None}
    saved: Row = json.loads(file.read_text()) if file.exists() else {"settings": settings, "scores": {}}
    if saved["settings"] != settings:
        raise SystemExit(f"{options.out} was begun with other options; choose another folder")
    tasks, model = benchmark_tasks(options.out, options.tasks), options.model
    stages: dict[str, Callable[[str, Path, argparse.Namespace], None] | None] = {"before": None}
    stages.update({"sft": fine_tune} if options.sft_steps else {})
    stages.update({"grpo": reinforce} if options.grpo_steps else {})
    for stage, train in stages.items():
        trained = str(options.out / stage) if train else model
        if stage not in saved["scores"]:
            if train:
                train(model, Path(trained), options)
                gc.collect()
            saved["scores"][stage] = score(trained, tasks, options.max_tokens)
            file.write_text(json.dumps(saved, indent=1))
        model = trained
    print(f"\n{'stage':8}{'held-out tasks solved':>24}{'loss on the true answers':>28}")
    for stage, result in saved["scores"].items():
        print(f"{stage:8}{result['solved']:>17} of {result['tasks']:<3}{result['loss']:>28.3f}")
    print(f"The model is in {model}. `case2code benchmark` gives its score with intervals, by the number of rules.")


if __name__ == "__main__":
    main()
