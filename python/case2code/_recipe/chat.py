"""Puts prompts and answers into a model's chat template. Training and scoring get the same text from here."""

from __future__ import annotations

from typing import Any

from .stored import Row

PLACEHOLDER = "@the-answer@"


def conversation(prompt: str, tokenizer: Any) -> list[Row]:
    """Some chat templates add a system prompt, unless there is one. It would be a fifth of a task's tokens."""
    question = [{"role": "user", "content": prompt.rstrip()}]
    with_system = [{"role": "system", "content": ""}, *question]
    try:
        usual, other = (tokenizer.apply_chat_template(it, tokenize=False) for it in (question, with_system))
    except Exception:  # some templates refuse a system prompt, each with its own error
        return question
    return with_system if len(other) < len(usual) else question


def around_answer(prompt: str, tokenizer: Any) -> tuple[str, str]:
    """The text before an answer, and after it.

    It renders a finished turn. A generation prompt may differ from that: it may open ``<think>``, or lack the empty
    ``<think></think>`` that the template puts before an answer.
    """
    messages = [*conversation(prompt, tokenizer), {"role": "assistant", "content": PLACEHOLDER}]
    before, _, after = tokenizer.apply_chat_template(messages, tokenize=False).rpartition(PLACEHOLDER)
    return before, after.rstrip("\n")


def encode(text: str, tokenizer: Any) -> list[int]:
    return list(tokenizer(text, add_special_tokens=False)["input_ids"])
