"""Runs verl's own dataset, agent loops and reward manager on the files of `case2code export`, with a scripted model.

usage: verl_loop.py FOLDER
"""

import asyncio
import json
import sys
from pathlib import Path

import numpy
import torch
from hydra import compose, initialize_config_dir
from transformers import AutoTokenizer
from verl import DataProto
from verl.experimental.agent_loop.agent_loop import DictConfigWrap, ToolListWrap
from verl.experimental.agent_loop.single_turn_agent_loop import SingleTurnAgentLoop
from verl.experimental.agent_loop.tool_agent_loop import ToolAgentLoop
from verl.experimental.reward_loop.reward_manager.naive import NaiveRewardManager
from verl.tools.tool_registry import initialize_tools_from_config
from verl.trainer.ppo.reward import get_custom_reward_fn
from verl.utils.dataset.rl_dataset import RLHFDataset
from verl.workers.rollout.replica import TokenOutput

LOOPS = {"tool_agent": ToolAgentLoop, "single_turn_agent": SingleTurnAgentLoop}
WRONG = "def func(*args, **kwargs):\n    return 'x' * 300\n"


def tool_call(name, **arguments):
    return f"<tool_call>\n{json.dumps({'name': name, 'arguments': arguments})}\n</tool_call>"


class ScriptedModel:
    def __init__(self, tokenizer, turns):
        self.tokenizer, self.turns, self.seen = tokenizer, iter(turns), ""

    async def generate(self, prompt_ids, **_):
        self.seen = self.tokenizer.decode(prompt_ids)
        return TokenOutput(token_ids=self.tokenizer.encode(next(self.turns) + "<|im_end|>"))


def turns_for(row, draft, answer):
    """It asks for one call and one check too many, all in one turn. A draft stands between tags."""
    calls = [tool_call("call", input=row["examples"][-1]["input"])] * (row["max_calls"] + 1)
    checks = [tool_call("check", draft=WRONG)] * (row["max_checks"] + 1)
    return [f"<answer>\n{draft}</answer>\n" + "\n".join(calls), "\n".join(checks), f"```python\n{answer}```"]


def check_budgets(row, seen):
    results = [json.loads(it.split("\n</tool_response>")[0]) for it in seen.split("<tool_response>\n")[1:]]
    calls, checks = results[: row["max_calls"] + 1], results[row["max_calls"] + 1 :]
    assert [it["calls_left"] for it in calls] == [*range(row["max_calls"] - 1, -1, -1), 0], calls
    assert ["output" in it for it in calls] == [True] * row["max_calls"] + [False], calls
    assert ["counterexample" in it for it in checks] == [True] * row["max_checks"] + [False], checks
    assert max(len(json.dumps(it)) for it in results) > 256, "no result shows that none is cut"


async def reward_of(manager, item, output):
    responses = torch.tensor([output.response_ids])
    others = {name: item[name] for name in ("data_source", "reward_model")}
    others.update(extra_info=dict(item["extra_info"]), tool_extra_fields=output.extra_fields)
    data = DataProto.from_dict(
        {"responses": responses, "attention_mask": torch.ones_like(responses)},
        {name: numpy.array([value], dtype=object) for name, value in others.items()},
    )
    return (await manager.run_single(data))["reward_score"]


async def main():
    with initialize_config_dir(str(Path(sys.argv[1]).resolve()), version_base=None):
        config = compose("case2code")
    tokenizer = AutoTokenizer.from_pretrained("tiny-tools")
    dataset = RLHFDataset(config.data.train_files, tokenizer, config.data)
    tools = ToolListWrap(initialize_tools_from_config(config.actor_rollout_ref.rollout.multi_turn.tool_config_path))
    manager = NaiveRewardManager(config, tokenizer, get_custom_reward_fn(config))
    agents = set()
    for item in (dataset[at] for at in range(len(dataset))):
        row, agent = json.loads(item["reward_model"]["ground_truth"]), item["agent_name"]
        agents.add(agent)
        for draft, answer, expected in (WRONG, row["code"], 1), (row["code"], WRONG, 0):
            turns = turns_for(row, draft, answer) if agent == "tool_agent" else [answer]
            model = ScriptedModel(tokenizer, turns)
            loop = LOOPS[agent](
                DictConfigWrap(config), model, tokenizer, None, RLHFDataset, DictConfigWrap(config.data), tools=tools
            )
            output = await loop.run({}, **item)
            if agent == "tool_agent":
                check_budgets(row, model.seen)
            assert await reward_of(manager, item, output) == expected, (row["id"], expected)
    assert agents == set(LOOPS), agents
    print(f"verl gives 1 to the right policy and 0 to the wrong one, in {len(dataset)} tasks")


asyncio.run(main())
