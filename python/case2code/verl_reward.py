"""The reward for verl, for prompts and episodes. ``case2code export --for verl`` writes the settings that name it."""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any

from .episodes import HiddenFunction, episode_reward
from .rewards import held_out_tests

__all__ = ["compute_score"]

# The name under which a rollout keeps its episode.
STATE = "case2code_episode"


def compute_score(
    data_source: str, solution_str: str, ground_truth: str, extra_info: Mapping[str, Any] | None = None, **_: Any
) -> dict[str, float]:
    """Scores the last turn of a rollout.

    verl needs a number, so an unknown reward counts as 0. ``unknown`` is then 1, and verl reports it in validation.
    """
    row = json.loads(ground_truth)
    # The snippet of the dataset card has each value in a list.
    if isinstance(row.get("function_name"), list):
        row = {name: values[0] for name, values in row.items()}
    if "max_calls" in row:
        [reward] = episode_reward([solution_str], [HiddenFunction._resumed(row, (extra_info or {}).get(STATE))])
    else:
        [reward] = held_out_tests(completions=[solution_str], **{name: [value] for name, value in row.items()})
    return {"score": reward or 0.0, "acc": float(reward == 1), "unknown": float(reward is None)}
