"""Loads a model, and decides which of its weights are trained, and in which precision."""

from __future__ import annotations

import gc
from pathlib import Path
from typing import Any

import torch
from transformers import AutoConfig, AutoModelForCausalLM, AutoTokenizer

HAS_GPU = torch.cuda.is_available()
# A model with more parameters is trained with LoRA.
MAX_SMALL = 400_000_000
LORA_RANK, LORA_ALPHA = 16, 32


def has_bf16() -> bool:
    """Where the hardware lacks it, PyTorch emulates it slowly."""
    if HAS_GPU:
        return bool(torch.cuda.is_bf16_supported(including_emulation=False))
    return "avx512_bf16" in Path("/proc/cpuinfo").read_text()


def is_adapter(name: str) -> bool:
    return Path(name, "adapter_config.json").exists()


def is_large(name: str) -> bool:
    """It reads no weights."""
    if is_adapter(name):
        return True
    with torch.device("meta"):
        model = AutoModelForCausalLM.from_config(AutoConfig.from_pretrained(name))
    return bool(model.num_parameters() > MAX_SMALL)


def with_frozen_half(name: str, dtype: Any) -> Any:
    """The lower half stays as it is, which saves a quarter to a third of the time."""
    model = AutoModelForCausalLM.from_pretrained(name, dtype=dtype)
    layers = getattr(model.get_decoder(), "layers", [])
    for part in [model.get_input_embeddings(), *layers[: len(layers) // 2]]:
        part.requires_grad_(False)
    return model


def with_adapter(name: str) -> Any:
    """Only the adapter learns, so only it needs float32."""
    from peft import LoraConfig, PeftModel, get_peft_model

    dtype = torch.bfloat16 if has_bf16() else torch.float32
    if is_adapter(name):
        base = with_frozen_half(LoraConfig.from_pretrained(name).base_model_name_or_path, dtype)
        return PeftModel.from_pretrained(base, name, is_trainable=True)
    # The adapter stores this path, and may be loaded from another folder.
    base = with_frozen_half(str(Path(name).resolve()) if Path(name).is_dir() else name, dtype)
    base.get_output_embeddings().requires_grad_(False)
    linear = {path: part for path, part in base.named_modules() if isinstance(part, torch.nn.Linear)}
    targets = [path for path, part in linear.items() if part.weight.requires_grad] or "all-linear"
    settings = LoraConfig(task_type="CAUSAL_LM", r=LORA_RANK, lora_alpha=LORA_ALPHA, target_modules=targets)
    return get_peft_model(base, settings)


def load(name: str, lora: bool = False) -> tuple[Any, Any]:
    """A model and its tokenizer."""
    # An earlier trainer holds its model in a cycle of references, and two models may not fit.
    gc.collect()
    model = with_adapter(name) if lora or is_adapter(name) else with_frozen_half(name, torch.float32)
    tokenizer = AutoTokenizer.from_pretrained(name)
    tokenizer.pad_token = tokenizer.pad_token or tokenizer.eos_token
    return model.to("cuda" if HAS_GPU else "cpu").eval(), tokenizer
