"""Runs many texts through a network as one row of tokens, in which each text attends only to itself.

On a CPU, transformers does this with padding or with a mask over the whole row, and computes what it then masks.
"""

from __future__ import annotations

from typing import Any

import torch
from torch.nn.functional import scaled_dot_product_attention
from transformers import AttentionInterface, DataCollatorWithFlattening

from .._recipe.data import Row

NAME = "case2code_packed"
NO_LABEL = -100
# These architectures have plain causal attention in every layer, unless they set a sliding window.
ARCHITECTURES = ("llama", "qwen2", "qwen3")


class Text:
    """Tokens, with the keys and values of the first ``done`` of them. It can grow to ``capacity`` tokens."""

    def __init__(self, tokens: list[int], capacity: int) -> None:
        self.tokens, self.capacity = tokens, capacity
        self.done = 0
        self.cache: dict[int, Any] = {}

    def branch(self, tokens: list[int]) -> Text:
        """Another text, which need not compute the start that both have in common."""
        other = Text(tokens, self.capacity)
        other.done = common_start(self.tokens[: self.done], tokens[:-1])
        other.cache = {layer: stored.clone() for layer, stored in self.cache.items()}
        return other

    def attend(self, layer: int, query: Any, key_and_value: Any, scale: float) -> Any:
        _, _, heads, new, width = key_and_value.shape
        if layer not in self.cache:
            self.cache[layer] = key_and_value.new_empty(2, 1, heads, self.capacity, width)
        stored = self.cache[layer].narrow(3, 0, len(self.tokens))
        stored.narrow(3, self.done, new).copy_(key_and_value)
        key, value = stored.unbind()
        if new == 1:
            # Heads that share their keys read them only once in this shape.
            grouped = query.reshape(1, heads, -1, width)
            return scaled_dot_product_attention(grouped, key, value, scale=scale).reshape(query.shape)
        mask = torch.ones(new, len(self.tokens), dtype=torch.bool).tril(self.done)
        return scaled_dot_product_attention(query, key, value, mask, scale=scale, enable_gqa=True)


def common_start(first: list[int], second: list[int]) -> int:
    """The number of tokens before the first difference."""
    for at, (one, other) in enumerate(zip(first, second)):
        if one != other:
            return at
    return min(len(first), len(second))


def attention(module: Any, query: Any, key: Any, value: Any, mask: Any, scaling: float, **more: Any) -> Any:
    """The tensors have the shape (1, heads, tokens, width)."""
    parts = []
    if texts := more.get("texts"):
        sizes = [len(text.tokens) - text.done for text in texts]
        keys_and_values = torch.stack([key, value]).split(sizes, 3)
        for text, own_query, own in zip(texts, query.split(sizes, 2), keys_and_values):
            parts.append(text.attend(module.layer_idx, own_query, own, scaling))
    else:
        # `collate` marks the start of each text by the position 0.
        (positions,) = more["position_ids"]
        starts = (positions == 0).nonzero().flatten()
        sizes = starts.diff(append=torch.tensor([len(positions)])).tolist()
        for own in zip(query.split(sizes, 2), key.split(sizes, 2), value.split(sizes, 2)):
            parts.append(scaled_dot_product_attention(*own, is_causal=True, scale=scaling, enable_gqa=True))
    return torch.cat(parts, 2).transpose(1, 2), None


def enable(model: Any) -> bool:
    """Returns whether the model can use this attention. If so, it takes no padded batches any more."""
    config = model.config
    if model.device.type != "cpu" or config.model_type not in ARCHITECTURES:
        return False
    if getattr(config, "sliding_window", None) or config.attention_dropout:
        return False
    AttentionInterface.register(NAME, attention)
    model.set_attn_implementation(NAME)
    return True


def collate(rows: list[Row]) -> Row:
    """A batch to train on. Logits are computed only where the next token has a label."""
    batch = DataCollatorWithFlattening()(rows)
    following = batch["labels"][0, 1:]
    places = (following != NO_LABEL).nonzero().flatten()
    return {**batch, "logits_to_keep": places, "shift_labels": following[places][None]}


def advance(model: Any, texts: list[Text], kept: list[int]) -> list[Any]:
    """Computes the new tokens of each text, and returns the logits after the last ``kept`` of them."""
    tokens: list[int] = []
    positions: list[int] = []
    wanted: list[int] = []
    for text, count in zip(texts, kept):
        tokens += text.tokens[text.done :]
        positions += range(text.done, len(text.tokens))
        wanted += range(len(tokens) - count, len(tokens))
    output = model(
        torch.tensor([tokens]),
        position_ids=torch.tensor([positions]),
        logits_to_keep=torch.tensor(wanted),
        use_cache=False,
        texts=texts,
    )
    for text in texts:
        text.done = len(text.tokens)
    return list(output.logits[0].split(kept))
