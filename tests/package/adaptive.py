"""Trains with `GRPOTrainer` on `AdaptiveTasks`, in one or several processes. The rewards are scripted.

It has an `eval_dataset` and dataloader workers, and goes on from a checkpoint.

usage: adaptive.py     or     torchrun --nproc-per-node 2 adaptive.py
"""

import json
import os
import pickle
from pathlib import Path

import case2code
from case2code.adaptive import AdaptiveTasks
from case2code.rewards import with_bonus
from trl import GRPOConfig, GRPOTrainer

STEPS, GROUP = 2, 4
processes, rank = int(os.environ.get("WORLD_SIZE", 1)), int(os.environ.get("RANK", 0))
STATE = Path(f"curriculum-{processes}.json")
seen, evaluated = [], []


def unknown(completions, **_):
    return [None] * len(completions)


def train(steps, resume):
    tasks = AdaptiveTasks(STATE)

    def scripted(completions, **columns):
        if "task_key" in columns:
            seen.append([columns["task_key"], columns["id"]])
        else:
            evaluated.extend(columns["id"])
        # With two processes, one wins and the other loses.
        return tasks.reward(["No idea."] * len(completions) if rank else columns["code"], **columns)

    share = GROUP // processes
    settings = GRPOConfig(
        output_dir=f"model-{processes}", use_cpu=True, max_steps=steps, num_generations=GROUP, max_completion_length=8,
        per_device_train_batch_size=share, per_device_eval_batch_size=share, eval_strategy="steps", eval_steps=1,
        dataloader_num_workers=2, save_steps=STEPS, report_to="none",
    )  # fmt: skip
    validation = case2code.tasks(size="small", split="validation")[:1].to_dataset(chat=True)
    reward = with_bonus(scripted, unknown)
    trainer = GRPOTrainer("tiny-tools", reward, settings, train_dataset=tasks.dataset, eval_dataset=validation)
    trainer.train(resume_from_checkpoint=resume)
    trainer.accelerator.wait_for_everyone()
    return trainer, tasks


if __name__ == "__main__":
    assert with_bonus(unknown, lambda **_: [1.0])(completions=[""]) == [None]
    assert with_bonus(lambda **_: [1.0], lambda **_: [1.0], 0.5)(completions=[""]) == [1.5]
    assert pickle.loads(pickle.dumps(with_bonus(unknown, unknown))).__name__ == "unknown_with_bonus"
    train(STEPS, resume=False)
    trainer, tasks = train(2 * STEPS, resume=True)
    everywhere = trainer.accelerator.gather_for_metrics([seen], use_gather_object=True)
    assert len(seen) == 2 * STEPS and all(other == seen for other in everywhere), everywhere
    assert all(len(set(keys)) == len(set(ids)) == 1 for keys, ids in seen), seen
    assert len({keys[0] for keys, _ in seen}) == 2 * STEPS and evaluated, (seen, evaluated)
    state = json.loads(STATE.read_text())
    # A group that wins half of its rollouts leaves the skill as it is.
    assert state["scored"] == 2 * STEPS and (state["skill"] > 0) == (processes == 1), state
    print("small functions by level:", tasks.functions_by_level("small"))
