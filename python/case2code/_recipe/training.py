"""Fine-tunes a model, or trains it with GRPO. Both go on from their last checkpoint."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import Any

import torch
from datasets import Dataset
from transformers import AutoModelForCausalLM, AutoTokenizer, PrinterCallback, TrainerCallback
from trl import GRPOConfig, GRPOTrainer, SFTConfig, SFTTrainer

from .data import Row, UnreservedTasks

HAS_GPU = torch.cuda.is_available()
# A learning rate is this factor times the standard deviation of the weights, which differs between models.
SFT_RATE, GRPO_RATE = 7e-4, 1e-4
# The answers to one task in GRPO.
GROUP = 4
# transformers 5.23 has renamed this setting.
CHECKPOINTING = next(it for it in ("activation_checkpointing", "gradient_checkpointing") if hasattr(SFTConfig, it))
COMMON = {
    "use_cpu": not HAS_GPU,
    "bf16": HAS_GPU and torch.cuda.is_bf16_supported(),
    CHECKPOINTING: HAS_GPU,
    "optim": "adamw_torch_fused",
    "adam_beta2": 0.98,
    "save_total_limit": 1,
    "logging_steps": 1,
    "report_to": "none",
    "disable_tqdm": True,
}


def load(name: str) -> tuple[Any, Any]:
    """A model and its tokenizer. Its lower half stays as it is, which saves a third of the time."""
    model = AutoModelForCausalLM.from_pretrained(name, dtype=torch.float32)
    layers = getattr(model.get_decoder(), "layers", [])
    for part in [model.get_input_embeddings(), *layers[: len(layers) // 2]]:
        part.requires_grad_(False)
    tokenizer = AutoTokenizer.from_pretrained(name)
    tokenizer.pad_token = tokenizer.pad_token or tokenizer.eos_token
    return model.to("cuda" if HAS_GPU else "cpu"), tokenizer


def typical_weight(model: Any) -> float:
    spreads = [it.detach().std() for it in model.parameters() if it.requires_grad and it.dim() == 2]
    return float(torch.stack(spreads).median())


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


def schedule(model: Any, rows: int, batch: int, rate: float | None = None) -> Row:
    """The settings of a fine-tuning on so many rows."""
    steps = rows // batch
    return {
        "num_train_epochs": 1,
        "per_device_train_batch_size": batch,
        "learning_rate": rate or SFT_RATE * typical_weight(model),
        "warmup_steps": min(10, steps // 2),
        "lr_scheduler_type": "warmup_stable_decay",
        "lr_scheduler_kwargs": {"num_decay_steps": steps // 2, "decay_type": "linear"},
        "save_steps": 50,
        **COMMON,
    }


def fine_tuner(model: Any, tokenizer: Any, rows: list[Row], folder: Path, batch: int) -> Any:
    settings = SFTConfig(str(folder), max_length=None, padding_free=not HAS_GPU, **schedule(model, len(rows), batch))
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
        learning_rate=GRPO_RATE * typical_weight(model),
        warmup_steps=min(2, steps // 2),
        save_steps=5,
        **COMMON,
    )
    return GRPOTrainer(model, tasks.reward, settings, train_dataset=tasks.dataset, processing_class=tasks.tokenizer)
