"""Fine-tunes a model, or trains it with GRPO. Both go on from their last checkpoint."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import Any

import torch
from datasets import Dataset
from transformers import PrinterCallback, TrainerCallback
from trl import GRPOConfig, GRPOTrainer, SFTConfig, SFTTrainer

from .builtin_tasks import GROUP, UnreservedTasks
from .network import HAS_GPU, has_bf16
from .network import load as load
from .stored import Row

# A learning rate is this factor times the standard deviation of the weights, which differs between models.
SFT_RATE, GRPO_RATE = 7e-4, 1e-4
# An adapter begins at 0 and has a low rank, so it needs larger steps.
LORA_FACTOR = 10
# The steps of fine-tuning between two checkpoints.
SAVE_STEPS = 20
# transformers 5.23 has renamed this setting.
CHECKPOINTING = next(it for it in ("activation_checkpointing", "gradient_checkpointing") if hasattr(SFTConfig, it))


def common_settings(model: Any) -> Row:
    return {
        "use_cpu": not HAS_GPU,
        "bf16": has_bf16() if HAS_GPU else model.dtype == torch.bfloat16,
        CHECKPOINTING: HAS_GPU,
        "optim": "adamw_torch_fused",
        "adam_beta2": 0.98,
        "save_total_limit": 1,
        "logging_steps": 1,
        "report_to": "none",
        "disable_tqdm": True,
    }


def rate_for(model: Any, factor: float) -> float:
    adapted = [it for name, it in model.named_parameters() if name.endswith("base_layer.weight")]
    weights = adapted or [it for it in model.parameters() if it.requires_grad and it.dim() == 2]
    spread = float(torch.stack([it.detach().float().std() for it in weights]).median())
    return factor * spread * (LORA_FACTOR if adapted else 1)


class AfterStep(TrainerCallback):  # type: ignore[misc]
    def __init__(self, action: Callable[[int, Row], None]) -> None:
        self.action = action

    def on_log(self, args: Any, state: Any, control: Any, logs: Row, **_: Any) -> None:
        if "loss" in logs:
            self.action(state.global_step, logs)


def train(trainer: Any, folder: Path, after_step: Callable[[int, Row], None]) -> list[Row]:
    """Saves the model in the folder, and returns the figures of each step."""
    trainer.remove_callback(PrinterCallback)
    trainer.add_callback(AfterStep(after_step))
    # The trainer writes trainer_state.json last. A checkpoint without it is incomplete.
    whole = [it.parent for it in folder.glob("checkpoint-*/trainer_state.json") if it.stat().st_size]
    last = max(whole, key=lambda it: int(it.name.rpartition("-")[2]), default=None)
    trainer.train(resume_from_checkpoint=last and str(last))
    trainer.save_model()
    return [it for it in trainer.state.log_history if "loss" in it]


def fine_tuner(
    model: Any, tokenizer: Any, rows: list[Row], folder: Path, batch: int, rate: float | None = None, seed: int = 0
) -> Any:
    steps = len(rows) // batch
    settings = SFTConfig(
        str(folder),
        seed=seed,
        num_train_epochs=1,
        per_device_train_batch_size=batch,
        max_length=None,
        padding_free=not HAS_GPU,
        learning_rate=rate or rate_for(model, SFT_RATE),
        warmup_steps=min(10, steps // 2),
        lr_scheduler_type="warmup_stable_decay",
        lr_scheduler_kwargs={"num_decay_steps": steps // 2, "decay_type": "linear"},
        save_steps=SAVE_STEPS,
        **common_settings(model),
    )
    return SFTTrainer(model, settings, train_dataset=Dataset.from_list(rows), processing_class=tokenizer)


def reinforcer(model: Any, tasks: UnreservedTasks, folder: Path, steps: int, batch: int, max_tokens: int) -> Any:
    group = min(GROUP, batch)
    settings = GRPOConfig(
        str(folder),
        max_steps=steps,
        num_generations=group,
        per_device_train_batch_size=group,
        gradient_accumulation_steps=batch // group,
        max_completion_length=max_tokens,
        learning_rate=rate_for(model, GRPO_RATE),
        chat_template_kwargs={"enable_thinking": False},
        warmup_steps=min(2, steps // 2),
        save_steps=5,
        **common_settings(model),
    )
    return GRPOTrainer(model, tasks.reward, settings, train_dataset=tasks.dataset, processing_class=tasks.tokenizer)
