"""Trains with `GRPOTrainer` on `AdaptiveTasks`, in one or several processes. The rewards are scripted.

usage: adaptive.py     or     torchrun --nproc-per-node 2 adaptive.py
"""

import json
import os
from pathlib import Path

from case2code.adaptive import AdaptiveTasks
from case2code.rewards import with_bonus
from trl import GRPOConfig, GRPOTrainer

STEPS = 3
tasks, seen = AdaptiveTasks("curriculum.json"), []
before = json.loads(Path("curriculum.json").read_text())["scored"]


def knows_all(completions, **columns):
    seen.append([columns["task_key"], columns["id"]])
    return tasks.reward(columns["code"], **columns)


def unknown(completions, **_):
    return [None] * len(completions)


assert with_bonus(unknown, lambda **_: [1.0])(completions=[""]) == [None]
assert with_bonus(lambda **_: [1.0], lambda **_: [1.0], 0.5)(completions=[""]) == [1.5]
processes = int(os.environ.get("WORLD_SIZE", 1))
settings = GRPOConfig(
    output_dir="model", use_cpu=True, max_steps=STEPS, num_generations=4, per_device_train_batch_size=4 // processes,
    max_completion_length=8, report_to="none", save_strategy="no",
)  # fmt: skip
trainer = GRPOTrainer("tiny-tools", with_bonus(knows_all, unknown), settings, train_dataset=tasks.dataset)
trainer.train()
everywhere = trainer.accelerator.gather_for_metrics([seen], use_gather_object=True)
assert len(seen) == STEPS and all(other == seen for other in everywhere), everywhere
assert all(len(set(keys)) == len(set(ids)) == 1 for keys, ids in seen), seen
assert json.loads(Path("curriculum.json").read_text())["scored"] == before + STEPS * processes
assert tasks.functions_by_level()[0] < 140, tasks.functions_by_level()
print("functions by level:", tasks.functions_by_level())
